// Tests the temporary servers with the real JUnit 5, pytest and node:test. Each runs the example of the testing guide as printed, and the
// tests in temporary-server/, which fail or hang deliberately.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { until } from './harness.mjs';

const timeout = 300_000;

// The first line of each block is a comment with its file name.
for (const [, code] of readFileSync('testing.md', 'utf8').matchAll(/^```\w+\n(.*?)^```/gms)) writeFileSync(code.split(/\s/)[1], code);

const debianJars = readdirSync('/usr/share/java')
  .filter((name) => /^(junit-jupiter|junit-platform|opentest4j|open-test|apiguardian|picocli)\D*\.jar$/.test(name))
  .map((name) => `/usr/share/java/${name}`);
const classPath = ['classes', 'lib/*', ...debianJars].join(':');
execFileSync('javac', ['-cp', classPath, '-d', 'classes', 'OrdersTest.java', 'temporary-server/SharedServerExample.java']);

const runners = {
  JUnit: {
    command: ['java', '-cp', classPath, 'org.junit.platform.console.ConsoleLauncher', '--fail-if-no-tests', '--select-class'],
    documented: 'OrdersTest',
    shared: 'SharedServerExample',
  },
  pytest: { command: ['python3', '-m', 'pytest', '-s'], documented: 'test_orders.py', shared: 'temporary-server/shared_server.py' },
  'node:test': { command: ['node'], documented: 'orders.test.mjs', shared: 'temporary-server/shared-server.mjs' },
};

/** Starts a test runner whose servers have a temporary directory of their own. */
function startRunner(t, [program, ...args], env) {
  const directory = mkdtempSync(resolve('tmp-'));
  const child = spawn(program, args, { env: { ...process.env, OTTLA_JAVA_OPTS: `-Djava.io.tmpdir=${directory}`, ...env } });
  const runner = {
    output: '',
    exitCode: once(child, 'close').then(([code]) => code),
    kill: () => child.kill('SIGKILL'),
    files: () => readdirSync(directory),
    addresses: () => [...runner.output.matchAll(/^\W*addresses: (\S+) (\S+)\n/gm)].map(([, url, kafka]) => ({ url, kafka })),
  };
  for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (runner.output += chunk));
  t.after(runner.kill);
  return runner;
}

/** Sends ApiVersions v0, and returns the error code of the response. */
async function requestApiVersions(address) {
  const [host, port] = address.split(':');
  const socket = connect(port, host);
  socket.write(Buffer.from([0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0]));
  const [response] = await once(socket, 'data');
  socket.destroy();
  return response.readInt16BE(8);
}

test('pytest: a handler is tested without a server', { timeout }, async (t) => {
  const runner = startRunner(t, [...runners.pytest.command, 'test_billing.py']);

  assert.equal(await runner.exitCode, 0, runner.output);
});

for (const [name, { command, documented, shared }] of Object.entries(runners)) {
  const it = (claim, body) => test(`${name}: ${claim}`, { timeout }, body);

  it('the example passes despite settings for another server, and leaves no files', async (t) => {
    const runner = startRunner(t, [...command, documented], { OTTLA_DATA_DIR: 'production', OTTLA_TOKEN_FILE: 'tokens.json' });

    assert.equal(await runner.exitCode, 0, runner.output);
    assert.doesNotMatch(runner.output, /Ottla server log/);
    assert.deepEqual(runner.files(), []);
  });

  it('tests share a server, and a failure shows its log', async (t) => {
    const runner = startRunner(t, [...command, shared]);

    assert.equal(await runner.exitCode, 1, runner.output);
    assert.match(runner.output, /Ottla server log.*Ottla is ready/s);
    const [first, second] = runner.addresses();
    assert.deepEqual(second, first, runner.output);
    await assert.rejects(fetch(first.url));
    assert.deepEqual(runner.files(), []);
  });

  it('a killed test process leaves neither a server nor files', async (t) => {
    const runner = startRunner(t, [...command, shared], { HANG: 'true' });
    await until(() => runner.addresses().length > 0);
    const [{ url, kafka }] = runner.addresses();
    assert.equal(await requestApiVersions(kafka), 0);
    assert.ok(runner.files().some((file) => file.startsWith('ottla-temporary-')));

    runner.kill();

    await until(() => runner.files().length === 0);
    await assert.rejects(fetch(url));
  });

  it('a missing installation is explained', async (t) => {
    const runner = startRunner(t, [...command, documented], { OTTLA_COMMAND: 'no-such-ottla' });

    assert.equal(await runner.exitCode, 1, runner.output);
    assert.match(runner.output, /Cannot run no-such-ottla\. Install Ottla/);
  });

  it('a server that cannot start reports why', async (t) => {
    const runner = startRunner(t, [...command, documented], { OTTLA_JAVA_OPTS: '-XX:+NoSuchOption' });

    assert.equal(await runner.exitCode, 1, runner.output);
    assert.match(runner.output, /Ottla did not start.*Unrecognized VM option/s);
  });
}

test("node:test: a test's own server shows its log on failure", { timeout }, async (t) => {
  writeFileSync('failing.mjs', readFileSync('orders.test.mjs', 'utf8').replace('assert.equal', 'assert.notEqual'));
  const runner = startRunner(t, ['node', '--test', 'failing.mjs']);

  assert.equal(await runner.exitCode, 1, runner.output);
  assert.match(runner.output, /Ottla server log.*Ottla is ready/s);
  assert.deepEqual(runner.files(), []);
});

test('JUnit: an instance field gives each test its own server', { timeout }, async (t) => {
  const source = readFileSync('temporary-server/SharedServerExample.java', 'utf8');
  writeFileSync('OwnServerExample.java', source.replaceAll('static ', '').replace('SharedServer', 'OwnServer'));
  execFileSync('javac', ['-cp', classPath, '-d', 'classes', 'OwnServerExample.java']);
  const runner = startRunner(t, [...runners.JUnit.command, 'OwnServerExample']);

  assert.equal(await runner.exitCode, 1, runner.output);
  const [first, second] = runner.addresses();
  assert.ok(second, runner.output);
  assert.notDeepEqual(second, first);
  assert.deepEqual(runner.files(), []);
});

test('JUnit: with perJvm, classes share a server that ends with the JVM', { timeout }, async (t) => {
  const source = readFileSync('temporary-server/SharedServerExample.java', 'utf8').replace('OttlaExtension()', '$&.perJvm()');
  for (const name of ['First', 'Second']) writeFileSync(`${name}Example.java`, source.replace('SharedServer', name));
  execFileSync('javac', ['-cp', classPath, '-d', 'classes', 'FirstExample.java', 'SecondExample.java']);
  const runner = startRunner(t, [...runners.JUnit.command, 'FirstExample', '--select-class', 'SecondExample']);

  assert.equal(await runner.exitCode, 1, runner.output);
  assert.match(runner.output, /Ottla server log.*Ottla is ready/s);
  const [first, ...others] = runner.addresses();
  assert.deepEqual(others, [first, first, first], runner.output);
  await until(() => runner.files().length === 0);
});

test('a temporary server rejects a data directory, instead of deleting or ignoring it', { timeout }, async (t) => {
  const runner = startRunner(t, ['ottla', 'serve', '--temporary', '--data-dir', 'production']);

  assert.equal(await runner.exitCode, 2, runner.output);
  assert.match(runner.output, /--data-dir cannot be combined with --temporary/);
  assert.deepEqual(runner.files(), []);
});

test('the types of the Node helper accept both scopes', () => {
  writeFileSync(
    'scopes.ts',
    `import { test } from 'node:test';
    import { useServer } from 'ottla/testing';
    await useServer(test);
    test(async (t) => console.log((await useServer(t, '--memory', '2GiB')).url));`,
  );
  execFileSync('npx', ['tsc', '--strict', '--types', 'node', '--noEmit', '--module', 'nodenext', '--target', 'es2022', 'scopes.ts'], { stdio: 'inherit' });
});
