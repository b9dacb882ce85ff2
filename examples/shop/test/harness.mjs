// Test harness: killable processes, and a proxy that drops responses. Also used by the client and recipe tests.
import assert from 'node:assert/strict';
import { execSync, spawn, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import http from 'node:http';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';

/** Waits up to two minutes until `condition` returns something truthy. An exception counts as "not yet". */
export async function until(condition) {
  let cause;
  for (const deadline = Date.now() + 120_000; Date.now() < deadline; await sleep(100)) {
    try {
      if (await condition()) return;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`Timed out waiting for: ${condition}`, { cause });
}

/** Kills a process and its descendants. It is stopped first, so that it starts no more of them. */
function killTree(pid) {
  try {
    process.kill(pid, 'SIGSTOP');
    const children = spawnSync('pgrep', ['-P', pid], { encoding: 'utf8' }).stdout?.match(/\d+/g) ?? [];
    children.map(Number).forEach(killTree);
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

/** Starts a process that is killed, with its descendants, when the test `t` ends. `output` collects its standard output. */
export function start(t, [command, ...args], env = {}) {
  const child = spawn(command, args, { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });
  const exitCode = once(child, 'close').then(([code]) => code);
  const program = { output: '', exitCode, kill: (signal = 'SIGKILL') => (child.kill(signal), exitCode) };
  child.stdout.on('data', (data) => (program.output += data));
  t.after(() => {
    if (child.pid && child.exitCode === null && child.signalCode === null) killTree(child.pid);
    return exitCode;
  });
  return program;
}

/** Serves HTTP until the test ends, and returns the URL. */
export async function serve(t, handle) {
  const server = http.createServer(handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Returns a port below the ephemeral range, so that no outgoing connection can take it while the server is down. */
export async function freePort() {
  const port = randomInt(24_000, 25_000);
  const probe = http.createServer().listen(port, '127.0.0.1');
  return once(probe, 'listening').then(() => once(probe.close(), 'close').then(() => port), freePort);
}

/** Starts a server with an empty data directory. `token` is for the test's own requests, which use no client library. */
export async function startOttla(t, options = [], token, port) {
  port ??= await freePort();
  const command = ['ottla', 'serve', '--port', port, '--kafka-port', 'off', '--data-dir', mkdtempSync('data-'), ...options];
  const server = {
    url: `http://127.0.0.1:${port}`,
    async start() {
      server.kill = start(t, command, { OTTLA_LOG_LEVEL: 'error', OTTLA_LOG_AUDIT: 'off' }).kill;
      await until(async () => (await fetch(`${server.url}/health/ready`)).status < 500); // A TLS port returns 400.
    },
    async request(path, body, method = body ? 'POST' : 'GET') {
      const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
      const response = await fetch(server.url + path, { method, headers, body: JSON.stringify(body) });
      if (!response.ok) assert.fail(await response.text());
      return response.status === 204 ? undefined : response.json();
    },
    async events(topic) {
      const { partition_details: partitions } = await server.request(`/topic/${topic}`);
      const read = ({ partition }) => server.request(`/events?topic=${topic}&partition=${partition}&max_events=100000&max_bytes=16000000`);
      return (await Promise.all(partitions.map(read))).flatMap((page) => page.events);
    },
    async hasCommittedAll(group, topic) {
      const { partitions } = await server.request(`/offset?group=${group}&topic=${topic}`);
      return partitions.length > 0 && partitions.every((partition) => (partition.committed ?? 0) === partition.end_offset);
    },
  };
  await server.start();
  return server;
}

/** Starts `count` nodes of one deployment. */
export async function startNodes(t, count, options) {
  const ports = new Set();
  while (ports.size < 2 * count) ports.add(await freePort());
  const peers = [...ports].slice(count).map((port) => `127.0.0.1:${port}`);
  const joining = (peer) => (count > 1 ? ['--peer', peer, '--join', peers.join(',')] : []);
  return Promise.all(peers.map((peer, i) => startOttla(t, [...options, ...joining(peer)], undefined, [...ports][i])));
}

/**
 * Starts a proxy for the URL `target`, or for a random one of several.
 * `rewrite` may delay each request, change its body, or answer it with a `Response`.
 */
export async function startProxy(t, target, rewrite = (body) => body) {
  const dropRules = new Set();
  const requests = [];
  async function forward(request, response) {
    const body = await rewrite(await buffer(request), request);
    if (body instanceof Response) return response.writeHead(body.status, Object.fromEntries(body.headers)).end(await body.text());
    const text = `${request.method} ${request.url} ${body}`;
    requests.push(text);
    const headers = { ...request.headers, 'content-length': Buffer.byteLength(body) };
    const targets = [target].flat();
    const outgoing = http.request(targets[randomInt(targets.length)] + request.url, { method: request.method, headers, agent: false }).end(body);
    response.on('close', () => outgoing.destroy());
    const upstream = await new Promise((resolve, reject) => outgoing.on('response', resolve).on('error', reject));
    const rule = upstream.statusCode < 300 && [...dropRules].find(({ pattern }) => pattern.test(text));
    if (!rule) return pipeline(upstream, response.writeHead(upstream.statusCode, upstream.headers), () => {});
    dropRules.delete(rule);
    await rule.beforeDrop?.();
    response.destroy();
    rule.resolve();
  }
  return {
    url: await serve(t, (request, response) => forward(request, response).catch(() => response.destroy())),
    requests,
    /** Drops the next successful response to a request whose "METHOD URL BODY" matches. `beforeDrop` runs while the client is waiting. */
    dropResponse: (pattern, beforeDrop) => new Promise((resolve) => dropRules.add({ pattern, beforeDrop, resolve })),
  };
}

/** Opens an empty page in the browser that CHROMIUM names, or in one on the PATH. */
export async function openPage(t) {
  const executablePath = process.env.CHROMIUM ?? String(execSync('command -v chromium || command -v google-chrome')).trim();
  const browser = await chromium.launch({ executablePath });
  t.after(() => browser.close());
  return browser.newPage();
}
