// Stub servers for the tests of the Node client.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Ottla } from 'ottla';

export const range = (length) => Array.from({ length }, (_, n) => n);
export const never = () => new Promise(() => {});
export const it = (claim, body) => test(claim, { timeout: 90_000 }, body);

export const json = (body, status = 200) => ({ status, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
export const problem = (status, code, retriable, headers) => ({
  status,
  headers: { 'Content-Type': 'application/problem+json', ...headers },
  body: JSON.stringify({ status, code, retriable, may_be_appended: false }),
});
export const gatewayError = (status = 404) => ({ status, body: 'page not found' });
export const stored = ({ body }) => json({ cluster: 'main', events: body.events.map((_, offset) => ({ partition: 0, offset })) }, 201);

export function deferred() {
  let resolve;
  return Object.assign(new Promise((action) => (resolve = action)), { resolve });
}

/** Starts a server whose `respond` gets each request and its index. Returns it with a client, and the client's warnings. */
export async function startStub(t, respond, options) {
  const requests = [];
  const server = http.createServer(async (incoming, response) => {
    const body = await text(incoming).catch(() => undefined);
    if (body === undefined) return;
    const { pathname: path, searchParams: query } = new URL(incoming.url, 'http://stub');
    const { method, url, headers } = incoming;
    const content = { text: body, body: body && JSON.parse(body), bytes: body.length };
    const request = { method, url, path, query, headers, ...content, atMs: performance.now() };
    const reply = await respond(request, requests.push(request) - 1);
    response.writeHead(reply.status, reply.headers).end(reply.body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${server.address().port}`;
  const warnings = [];
  return { url, requests, warnings, ottla: new Ottla(url, { warn: (message) => warnings.push(message), ...options }) };
}

/** Runs a script that has `Ottla` in another process. Resolves to its output once it has ended by itself. */
export async function runScript(script, env) {
  const args = ['--input-type=module', '-e', `import { Ottla } from 'ottla';\n${script}`];
  return (await promisify(execFile)(process.execPath, args, { env, timeout: 25_000 })).stdout;
}

/** Rejects if the promise has not settled well before the 30 seconds that one attempt may take. */
export function beforeAttemptTimeout(promise) {
  return Promise.race([promise, sleep(20_000, undefined, { ref: false }).then(() => assert.fail('The call has not ended.'))]);
}
