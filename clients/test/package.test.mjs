// Tests the packaged Node client with other people's programs: TypeScript, Jest, esbuild and tinyproxy. qa/checks/libraries runs this file.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { connect } from 'node:net';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort, serve, start, until } from './harness.mjs';

const timeout = 180_000;
const run = ([command, ...args], options) => promisify(execFile)(command, args, options);

function acknowledge(request, response) {
  const body = JSON.stringify({ cluster: request.headers.via ? 'via' : 'main', events: [{ partition: 0, offset: 7 }] });
  request.resume().on('end', () => response.writeHead(201, { 'Content-Type': 'application/json' }).end(body));
}

/** Creates the directory of an application, which finds the package in its parent. */
function createProject(name, files) {
  mkdirSync(name, { recursive: true });
  for (const [file, text] of Object.entries({ 'package.json': '{}', ...files })) writeFileSync(`${name}/${file}`, text);
  return { cwd: name };
}

for (const [module, extension] of [['commonjs', 'ts'], ['node16', 'cts'], ['nodenext', 'mts']]) {
  test(`TypeScript compiles a program in app.${extension} with the module setting ${module}`, { timeout }, async () => {
    const project = createProject(`typescript-${module}`, {
      [`app.${extension}`]: `
        import { type Job, Ottla, Rejected, type StreamEvent } from 'ottla';
        import { createEvent, createJob } from 'ottla/testing';
        const job: Job<number> = createJob({ value: 1 });
        const event: StreamEvent<string> = createEvent({ value: 'a' });
        // @ts-expect-error
        new Ottla('http://localhost', { token: async () => 'a', timeoutMs: 1, unknown: 1 });
        console.log(job.value, event.value, new Rejected().name);`,
    });

    await run(['npx', 'tsc', '--strict', '--types', 'node', '--target', 'es2022', '--module', module, `app.${extension}`], project);

    assert.equal((await run(['node', `app.${extension.replace('ts', 'js')}`], project)).stdout, '1 a Rejected\n');
  });
}

test("Jest's default setup runs the example of testing.md, and a client", { timeout }, async (t) => {
  const [example] = readFileSync('testing.md', 'utf8').match(/^\/\/ billing\.test\.js\n.*?(?=^```)/ms);
  const url = await serve(t, acknowledge);
  const project = createProject('jest-project', {
    'billing.test.js': example,
    'client.test.js': `
      const { Ottla, OttlaError } = require('ottla');
      test('publishes', async () => {
        expect((await new Ottla('${url}').publish('t', { value: Buffer.from('a') })).offset).toBe(7);
        await expect(new Ottla('${url}').topics.delete('t')).rejects.toBeInstanceOf(OttlaError);
        await expect(new Ottla('${url}').publish('t', { due_at: new Date(NaN) })).rejects.toThrow(TypeError);
      });
      test('uses a proxy', async () => {
        process.env.http_proxy = '${url}';
        expect((await new Ottla('http://ottla.test').publish('t', { value: 1 })).offset).toBe(7);
      });`,
  });

  assert.match((await run(['npx', 'jest', '--runInBand'], project)).stderr, /Tests: +4 passed, 4 total/);
});

test('a bundle in the format of ES modules has one copy of the classes', { timeout }, async (t) => {
  const project = createProject('bundle', {
    'required.cjs': "module.exports = require('ottla');",
    'app.mjs': `
      import { Ottla } from 'ottla';
      import required from './required.cjs';
      console.log(required.Ottla === Ottla, (await new Ottla('${await serve(t, acknowledge)}').publish('t', { value: 1 })).offset);`,
  });

  await run(['npx', 'esbuild', 'app.mjs', '--bundle', '--platform=node', '--format=esm', '--outfile=bundle.mjs'], project);

  assert.equal((await run(['node', 'bundle.mjs'], project)).stdout, 'true 7\n');
});

test('a bundle for workerd has ES modules, and needs no HTTP module of Node to load', { timeout }, async () => {
  const project = createProject('workerd', { 'app.mjs': "export { Ottla } from 'ottla';" });
  const options = ['--bundle', '--format=esm', '--conditions=workerd,worker,browser', '--external:node:*'];

  const { stdout } = await run(['npx', 'esbuild', 'app.mjs', ...options], project);

  assert.match(stdout, /^import .* from "node:async_hooks"/m);
  assert.doesNotMatch(stdout, /^import .* from "node:(https?|tls)"/m);
});

test('tinyproxy forwards http, and tunnels https', { timeout }, async (t) => {
  // Linux connects this address to the local host, but it is no loopback address.
  const host = '0.0.0.0';
  const project = createProject('proxy', {});
  const subject = ['-subj', '/CN=ottla', '-addext', `subjectAltName=IP:${host}`];
  await run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-keyout', 'key.pem', '-out', 'cert.pem', ...subject], project);
  const secure = https.createServer({ key: readFileSync('proxy/key.pem'), cert: readFileSync('proxy/cert.pem') }, acknowledge);
  await once(secure.listen(0, '127.0.0.1'), 'listening');
  t.after(() => secure.close().closeAllConnections());
  const urls = [(await serve(t, acknowledge)).replace('127.0.0.1', host), `https://${host}:${secure.address().port}`];
  const port = await freePort();
  const settings = [`Port ${port}`, 'Listen 127.0.0.1', 'BasicAuth ada secret', `ConnectPort ${secure.address().port}`];
  writeFileSync('proxy/tinyproxy.conf', `${settings.join('\n')}\n`);
  start(t, ['tinyproxy', '-d', '-c', 'proxy/tinyproxy.conf']);
  await until(() => once(connect(port, '127.0.0.1').end(), 'connect'));
  const script = `
    import tls from 'node:tls';
    import { syncBuiltinESMExports } from 'node:module';
    import { Ottla } from 'ottla';
    // Lets the server's first reply arrive before the client goes on, as it can on a busy machine.
    const { connect } = tls;
    tls.connect = (...options) => {
      const socket = connect(...options);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
      return socket;
    };
    syncBuiltinESMExports();
    for (const url of ${JSON.stringify(urls)}) {
      const describe = (error) => console.log(error.code, error.message);
      await new Ottla(url).request('POST', '/events', {}).then((response) => console.log(response.cluster), describe);
    }`;
  const publish = async (password, variables) => {
    const proxy = `http://ada:${password}@127.0.0.1:${port}`;
    const env = { PATH: process.env.PATH, HTTP_PROXY: proxy, HTTPS_PROXY: proxy, ...variables };
    return (await run(['node', '--input-type=module', '-e', script], { ...project, env })).stdout;
  };

  assert.equal(await publish('secret', { NODE_EXTRA_CA_CERTS: 'cert.pem' }), 'via\nmain\n');
  assert.match(await publish('secret'), /^via\ntls_failed /);
  const rejections = await publish('mistaken', { NODE_EXTRA_CA_CERTS: 'cert.pem' });
  assert.match(rejections, new RegExp(`^(.* through the proxy http://127.0.0.1:${port}\\b.*40[17].*\n){2}$`));
  assert.doesNotMatch(rejections, /mistaken/);
});
