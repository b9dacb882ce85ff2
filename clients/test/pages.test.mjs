// Runs the code of the guides that use the libraries, as printed. Only the server's address and the token are replaced.
import assert from 'node:assert/strict';
import { execFileSync, execSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { freePort, openPage, serve, start, startOttla, startProxy, until } from './harness.mjs';

// The first line of each program is a comment with its file name. DocumentsIT runs the unnamed blocks without a language, and checks
// their output, which is in the json and text blocks.
const guides = [
  'start/inside.md',
  'jobs/queues.md',
  'jobs/workers.md',
  'jobs/webhooks.md',
  'applications/clients.md',
  'applications/recipes.md',
];
const pages = guides.map((guide) => readFileSync(`docs/${guide}`, 'utf8')).join('');
const blocks = new Map(
  [...pages.matchAll(/^```(\w*)\n(.*?)^```/gms)]
    .filter(([, language, code]) => !['', 'json', 'text'].includes(language) || code.startsWith('# '))
    .filter(([, , code]) => !code.startsWith('npm install')) // qa/checks/applications runs this one
    .map(([, , code]) => [code.split(/\s/)[1], code]),
);
for (const [, code] of readFileSync('README.md', 'utf8').matchAll(/^```js\n(.*?)^```/gms)) blocks.set(code.split(/\s/)[1], code);
const untested = new Set(blocks.keys());
const timeout = 300_000;

function extract(name, { url }, token) {
  untested.delete(name);
  const code = blocks.get(name).replace(/(localhost|127\.0\.0\.1):8080/g, new URL(url).host);
  writeFileSync(name, code.replace('Bearer TOKEN', `Bearer ${token}`));
  return name;
}

async function run(t, command, env) {
  const program = start(t, command, env);
  assert.equal(await program.exitCode, 0, program.output);
  return program.output;
}

/** Starts PostgreSQL on a socket in its own directory. It refuses to run as root. */
function startPostgres(t) {
  const user = process.getuid() === 0 ? 'runuser -u postgres --' : '';
  const shell = (command) => String(execSync(`${user} ${command}`, { cwd: '/' })).trim();
  const bin = shell('pg_config --bindir');
  const directory = shell('mktemp -d');
  shell(`${bin}/initdb --no-sync -A trust -U shop ${directory}`);
  shell(`${bin}/pg_ctl start -D ${directory} -l ${directory}/log -o "-h '' -k ${directory}"`);
  t.after(() => {
    shell(`${bin}/pg_ctl stop -D ${directory} -m immediate`);
    rmSync(directory, { recursive: true });
  });
  Object.assign(process.env, { PGHOST: directory, PGUSER: 'shop' });
  execSync('createdb shop');
}

const sql = (input) => String(execFileSync('psql', ['-XAtq', '-v', 'ON_ERROR_STOP=1'], { input })).trim();

test('the pages', async (suite) => {
  const server = await startOttla(suite);
  const env = { OTTLA_URL: server.url, PYTHONUNBUFFERED: '1' };
  await run(suite, ['sh', '-e', extract('topics.sh', server)], env);
  const topics = (await server.request('/topic')).topics.filter((topic) => !topic.internal).map((topic) => topic.name);
  const cents = async (topic) => (await server.events(topic)).map((event) => event.value.cents);
  const place = (...amounts) =>
    server.request('/events', { topic: 'purchases', events: amounts.map((cents) => ({ id: `o-${cents}`, key: 'ada', value: { cents } })) });
  const it = (claim, body) =>
    suite.test(claim, { timeout }, async (t) => {
      for (const name of ['visits', ...topics]) await fetch(`${server.url}/topic/${name}?force=true`, { method: 'DELETE' });
      for (const name of topics) await server.request('/topic', { name });
      await body(t);
    });
  startPostgres(suite);

  async function tour(t, command) {
    const program = start(t, command, env);
    await until(() => program.output.endsWith('2\n'));
    assert.equal(program.output, '/home\n/cart\n/pay\n0\n1\n2\n');
    await program.kill();
    const { consumers } = await server.request('/consumer?group=stats');
    for (const { consumer_id } of consumers) await fetch(`${server.url}/consumer/${consumer_id}`, { method: 'DELETE' });
  }

  await it('the TypeScript tour has types, and runs', async (t) => {
    writeFileSync('wrong.ts', "import { Ottla } from 'ottla';\n// @ts-expect-error\nnew Ottla('').publish('t', { partition: '1' });");
    await run(t, ['npx', 'tsc', '--strict', '--types', 'node', '--module', 'nodenext', '--target', 'es2022', extract('tour.ts', server), 'wrong.ts']);
    await tour(t, ['node', 'tour.js']);
  });

  await it('the Python tour has types, and runs', async (t) => {
    await run(t, ['mypy', '--strict', '--python-executable', 'venv/bin/python3', extract('tour.py', server)]);
    await tour(t, ['python3', 'tour.py']);
  });

  await it('the workers of the client guide have types, and send only the mail that was not cancelled', async (t) => {
    await run(t, ['npx', 'tsc', '--strict', '--types', 'node', '--module', 'nodenext', '--target', 'es2022', extract('reminders.ts', server)]);
    await run(t, ['mypy', '--strict', '--python-executable', 'venv/bin/python3', extract('reminders.py', server)]);
    for (const command of [['node', 'reminders.js'], ['python3', 'reminders.py']]) {
      const program = start(t, command, env);
      await until(() => program.output);
      assert.equal(await program.kill('SIGTERM'), 0);
      assert.equal(program.output, 'Reminding bob\n');
      for (const path of ['queue/expiry-mails', 'topic/expiries']) await fetch(`${server.url}/${path}?force=true`, { method: 'DELETE' });
    }
  });

  await it('each publisher stores its order once, though it runs twice', async (t) => {
    const publishers = { 'publish.mjs': ['node'], 'publish.py': ['python3'], 'Publish.java': ['java', '-cp', 'lib/*'] };
    for (const [name, command] of Object.entries(publishers)) {
      await run(t, [...command, extract(name, server)]);
      await run(t, [...command, name]);
    }
    const proxy = await startProxy(t, server.url);
    proxy.dropResponse(/^POST/);
    assert.equal(JSON.parse(await run(t, ['sh', extract('once.sh', proxy)])).repeated, true);
    assert.deepEqual((await server.events('purchases')).map((event) => event.headers['ottla-id']), ['o-1', 'o-2', 'o-3', 'o-4']);
  });

  await it('a worker that is killed before its commit books each order once', async (t) => {
    await place(1, 2, 4);
    const proxy = await startProxy(t, server.url, (body) => {
      if (!body.includes('"cursor"')) return body;
      worker.kill();
      throw new Error('The commit does not arrive.');
    });
    const worker = start(t, ['python3', extract('worker.py', proxy)]);
    await worker.exitCode;
    assert.equal(sql('SELECT sum(cents) FROM revenue'), '7');
    assert.equal(await server.hasCommittedAll('accounting', 'purchases'), false);

    await place(8);
    start(t, ['python3', extract('worker.py', server)]);
    await until(() => server.hasCommittedAll('accounting', 'purchases'));
    assert.equal(sql('SELECT sum(cents) FROM revenue'), '15');
  });

  const accepted = async (queue) => (await server.request(`/queue/${queue}`)).accepted;

  await it('a worker that is killed between its publish and its accept makes each invoice once', async (t) => {
    await run(t, ['sh', extract('queue.sh', server)], env);
    await server.request('/events', { topic: 'purchases', events: [1, -2, 3].map((cents) => ({ key: 'ada', value: { cents } })) });
    const proxy = await startProxy(t, server.url);
    const worker = start(t, ['python3', extract('invoice.py', proxy)]);
    await proxy.dropResponse(/"cents":3\}.*"id":"invoice-/, worker.kill);
    assert.deepEqual([await cents('invoices'), await accepted('billing')], [[1, 3], 1]);

    start(t, ['python3', 'invoice.py']);
    await until(async () => (await accepted('billing')) === 2);
    assert.deepEqual(await cents('invoices'), [1, 3]);
  });

  await it('a poison message becomes a dead letter, blocks nothing, and is done after a redrive', async (t) => {
    writeFileSync('charge.sh', 'cents=$(jq .cents); echo $cents; exit $cents');
    await place(1, 65, 0);
    const worker = start(t, ['sh', extract('work.sh', server)], env);
    await until(async () => (await server.request('/queue/billing')).dead === 2);
    assert.deepEqual(worker.output.match(/^\d+$/gm).sort(), ['0', '1', '1', '1', '65']);

    writeFileSync('charge.sh', 'true');
    const listed = await run(t, ['sh', '-e', extract('redrive.sh', server)], env);
    assert.match(listed, / 1 +exit code 1\n +1 +exit code 65\n/);
    await until(async () => (await accepted('billing')) === 3);
  });

  await it('the asynchronous producer sends its events in one request', async (t) => {
    await server.request('/topic', { name: 'numbers' });
    const proxy = await startProxy(t, server.url);
    await run(t, ['node', extract('producer.mjs', proxy)]);
    assert.deepEqual((await server.events('numbers')).map((event) => event.value).sort(), [1, 2, 3]);
    assert.equal(proxy.requests.length, 1);
  });

  await it("the README's worker processes and accepts an order", async (t) => {
    await server.request('/queue', { name: 'receipts', topics: ['purchases'] });
    await server.request('/events', { topic: 'purchases', key: 'u42', value: { total: 99 } });
    const worker = start(t, ['node', extract('worker.mjs', server)]);
    await until(() => accepted('receipts'));
    assert.equal(worker.output, 'Sending u42 a receipt for 99\n');
    await worker.kill();
    await fetch(`${server.url}/queue/receipts?force=true`, { method: 'DELETE' });
  });

  await it('the curl worker survives a failed job and a killed server', async (t) => {
    writeFileSync('send-mail', '#!/bin/sh\nmkdir failed-once 2>/dev/null && exit 1\ncat', { mode: 0o755 });
    await server.request('/queue', { name: 'receipts', topics: ['purchases'], lease_ms: 2000 });
    await place(1, 2);
    const worker = start(t, ['bash', extract('curl-worker.sh', server)]);
    await until(async () => (await accepted('receipts')) === 2);
    await server.kill();
    await server.start();
    await place(3);
    await until(async () => (await accepted('receipts')) === 3);
    assert.deepEqual(worker.output.match(/\d+/g).sort(), ['1', '2', '3']);
  });

  await it('the nightly job is due at 2:30 in Berlin, and its worker gets the time', async (t) => {
    await run(t, ['sh', '-e', extract('nightly.sh', server)], env);
    const berlin = new Intl.DateTimeFormat('en-GB', { timeZone: 'Europe/Berlin', timeStyle: 'short' });
    assert.ok((await server.request('/schedule/nightly')).next_times.some((time) => berlin.format(new Date(time)) === '02:30'));

    const worker = start(t, ['node', extract('nightly.mjs', server)]);
    await run(t, ['ottla', 'schedule', 'run-now', 'nightly'], env);
    await until(() => worker.output);
    const [event] = await server.events('reports');
    assert.ok(worker.output.startsWith(`Reporting sales up to ${event.headers['ottla-scheduled-at']}\n`), worker.output);
  });

  await it('a run waits for the previous one although a worker is idle, and follows even a failed one', async (t) => {
    await run(t, ['sh', '-e', extract('sync.sh', server)], env);
    await run(t, ['ottla', 'schedule', 'alter', 'sync', '--paused'], env);
    const before = (await server.events('syncs')).length;
    writeFileSync('sync', '#!/bin/sh\necho start >>runs\nuntil [ -e go ]; do sleep 0.1; done\necho end >>runs\nexit 1', { mode: 0o755 });
    for (const _ of [1, 2]) await server.request('/schedule/sync/run', {});
    const work = ['ottla', 'work', 'sync-jobs', '--stop-when-idle', '--', './sync'];

    const first = start(t, work, env);
    await until(() => readFileSync('runs', 'utf8'));
    await run(t, work, env);
    assert.equal(readFileSync('runs', 'utf8'), 'start\n');

    writeFileSync('go', '');
    assert.equal(await first.exitCode, 0);
    assert.equal(readFileSync('runs', 'utf8'), 'start\nend\n'.repeat(before + 2));
  });

  await it('an urgent mail goes first, two workers keep the rate limit, and a 429 uses no attempt', async (t) => {
    await run(t, ['sh', '-e', extract('mails.sh', server)], env);
    await run(t, ['ottla', 'queue', 'alter', 'mails', '--max-deliveries', '1'], env);
    await server.request('/events', { topic: 'newsletters', events: Array(20).fill({ value: 'news' }) });
    await server.request('/events', { topic: 'resets', value: 'reset' });
    await until(async () => (await server.request('/queue/mails')).unscanned === 0);
    const bodies = [];
    const MAIL_URL = await serve(t, async (request, response) => {
      const count = bodies.push(String(Buffer.concat(await request.toArray())));
      response.writeHead(count === 10 ? 429 : 200, { 'Retry-After': '1' }).end();
    });

    extract('mails.mjs', server);
    const startMs = performance.now();
    for (const _ of [1, 2]) start(t, ['node', 'mails.mjs'], { MAIL_URL });
    await until(async () => (await accepted('mails')) === 21);

    assert.equal(bodies.length, 22);
    assert.match(bodies.slice(0, 5).join(), /reset/);
    // A slow machine only lengthens this.
    assert.ok(performance.now() - startMs > 2000);
  });

  await it('a page learns the state of its job, and then the result or that it was cancelled', async (t) => {
    await run(t, ['sh', '-e', extract('quotes.sh', server)], env);
    const { requestQuote, runWorker, getQuote } = await import(`./${extract('quotes.mjs', server)}`);
    await requestQuote('q-1', 3);
    await requestQuote('q-2', 4);
    assert.deepEqual(await getQuote('q-1'), { status: 'ready', result: undefined });

    await server.request('/queue/quote-jobs/cancel', { id: 'q-2' });
    await runWorker({ stopWhenIdle: true });

    await until(async () => (await getQuote('q-1')).result);
    assert.deepEqual(await getQuote('q-1'), { status: 'succeeded', result: { cents: 750 } });
    assert.deepEqual(await getQuote('q-2'), { status: 'cancelled', result: undefined });
  });

  await it('a worker is started only for due jobs, and ends after them', async (t) => {
    await fetch(`${server.url}/queue/billing?force=true`, { method: 'DELETE' });
    await run(t, ['sh', extract('queue.sh', server)], env);
    writeFileSync('charge.sh', 'jq .cents');
    const script = ['sh', extract('on-demand.sh', server)];
    await run(t, script, { OTTLA_URL: 'an address with which a worker would fail' });

    await place(1, 2);
    await until(async () => (await run(t, script, env)) === '1\n2\n');
    assert.equal(await accepted('billing'), 2);
  });

  await it('a relay that is killed between publish and delete stores each row once', async (t) => {
    sql(`\\i ${extract('outbox.sql', server)}
      BEGIN; INSERT INTO outbox (topic, key, value) VALUES ('purchases', 'ada', '{"cents": -1}'); ROLLBACK;
      INSERT INTO outbox (topic, key, value) SELECT 'purchases', 'ada', jsonb_build_object('cents', n) FROM generate_series(0, 99) n;`);
    const proxy = await startProxy(t, server.url);
    const relay = start(t, ['python3', extract('relay.py', proxy)]);
    await proxy.dropResponse(new RegExp(sql(`SELECT id FROM outbox WHERE value = '{"cents": 29}'`)), relay.kill);
    assert.equal((await cents('purchases')).at(-1), 29);
    assert.equal(sql("SELECT value -> 'cents' FROM outbox ORDER BY seq LIMIT 1"), '29');

    start(t, ['python3', 'relay.py']);
    start(t, ['python3', 'relay.py']);
    await until(() => sql('SELECT count(*) FROM outbox') === '0');
    assert.deepEqual(await cents('purchases'), [1200, ...Array(100).keys()]);
    assert.equal(proxy.requests.length, 102, 'Only one row is sent twice, because the second relay waits.');
  });

  await it('the listener prints what a webhook sends, and refuses what is not signed', async (t) => {
    const port = await freePort();
    blocks.set('webhook.sh', blocks.get('webhook.sh').replaceAll('9000', port));
    const listener = start(t, ['sh', extract('webhook.sh', server)]);
    await until(async () => (await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body: 'forged' })).status === 401);
    await place(7);
    await until(() => accepted('shop'));
    assert.equal(listener.output, '{"cents":7}\n');
  });

  await it('the export has exactly one day', async (t) => {
    const times = ['2020-12-22T23:59:59.999Z', '2020-12-23T00:00Z', '2020-12-23T23:59:59.999Z', '2020-12-24T00:00Z'];
    await server.request('/events', { topic: 'purchases', events: times.map((value) => ({ key: 'ada', value, timestamp: Date.parse(value) })) });
    await run(t, ['sh', extract('export.sh', server), '2020-12-23', '2020-12-24'], env);
    const lines = (await run(t, ['zcat', 'purchases-2020-12-23.ndjson.gz'])).trim().split('\n');
    assert.deepEqual(lines.map((line) => JSON.parse(line).value), times.slice(1, 3));
  });
});

test('the live page needs a login but no token, and survives a killed server', { timeout }, async (t) => {
  const admin = (await run(t, 'ottla token create me --role admin --token-file live.json'.split(' '))).trim();
  const server = await startOttla(t, ['--token-file', 'live.json'], admin);
  const created = await run(t, ['sh', '-e', extract('live.sh', server)], { OTTLA_URL: server.url, OTTLA_TOKEN: admin });
  const html = readFileSync(extract('live.html', server));
  const application = await serve(t, ({ url, headers }, response) => {
    if (url.startsWith('/session')) response.writeHead(headers.cookie === 'user=ada' ? 204 : 401).end();
    else response.writeHead(200, { 'Content-Type': 'text/html', 'Set-Cookie': 'user=ada' }).end(html);
  });
  const site = `127.0.0.1:${await freePort()}`;
  const recipe = extract('live.conf', server, created.match(/ottla_\S+/)[0]);
  writeFileSync('nginx.conf', `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; server { listen ${site}; include ${recipe}; location / { proxy_pass ${application}; } } }`);
  start(t, ['/usr/sbin/nginx', '-p', process.cwd(), '-c', 'nginx.conf', '-e', 'nginx.log']);
  await until(() => fetch(`http://${site}`));
  const sell = (item) => server.request('/events', { topic: 'live-sales', value: { item } });

  assert.equal((await fetch(`http://${site}/live`)).status, 401);
  const tampered = await fetch(`http://${site}/live?topic=orders&group=billing`, { headers: { Cookie: 'user=ada' } });
  assert.equal(tampered.status, 200, "The visitor's query does not reach the server.");
  await tampered.body.cancel();

  const page = await openPage(t);
  await page.goto(`http://${site}`);
  await page.waitForFunction('live.readyState === EventSource.OPEN');
  await sell('cup');
  await page.getByText('cup').waitFor();
  await server.kill();
  await page.waitForResponse('**/live');
  // The page must miss the next event, to show that it resumes.
  await page.context().setOffline(true);
  await server.start();
  await sell('teapot');
  await page.context().setOffline(false);
  await page.getByText('teapot').waitFor();
  assert.deepEqual(await page.locator('li').allTextContents(), ['cup', 'teapot']);
});

test('every block of the pages has run', () => assert.deepEqual([...untested], []));
