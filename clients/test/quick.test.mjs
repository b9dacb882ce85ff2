// Tests the packaged Node client against stub servers. It needs retries.md in the working directory, and no Ottla server.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { getEventListeners, once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import { describe } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { Ottla } from 'ottla';
import * as testing from 'ottla/testing';
import {
  beforeAttemptTimeout, deferred, gatewayError, it, json, never, problem, range, runScript, startStub, stored,
} from './stub-server.mjs';

describe('the table of retries.md', () => {
  const rows = [...readFileSync('retries.md', 'utf8').matchAll(/^\| `([\w-]+)` \| (\d+) \|(.*)\|$/gm)].map(([, name, status, rest]) => {
    const [type, body, code, retried, mayBeAppended] = rest.split('|').map((cell) => cell.trim().replaceAll('`', ''));
    const reply = { status: Number(status), headers: { 'Content-Type': type, Location: '/elsewhere' }, body };
    return { name, reply, code, retriable: retried === 'yes', mayBeAppended: mayBeAppended === 'true' };
  });

  it('has rows', () => assert.ok(rows.length >= 18));

  it('a refused connection has appended nothing', async () => {
    // No process listens on this privileged port.
    await assert.rejects(new Ottla('http://127.0.0.1:2').request('POST', '/events', {}), { code: 'no_response', mayBeAppended: false });
  });

  for (const { name, reply, code, retriable, mayBeAppended } of rows) {
    it(name, async (t) => {
      const { ottla, requests, warnings } = await startStub(t, (_, index) => (index === 1 ? problem(400, 'last', false) : reply));

      await assert.rejects(ottla.publish('t', { value: 1 }), { code: retriable ? 'last' : code, mayBeAppended });

      assert.deepEqual(requests.map((request) => request.path), Array(retriable ? 2 : 1).fill('/events'));
      assert.equal(warnings.length, retriable ? 1 : 0);
      if (retriable) await assert.rejects(ottla.topics.delete('t'), { code, retriable });
    });
  }
});

describe('retries', () => {
  it('follow a switch of protocols, and end at a compressed response', async (t) => {
    const { ottla, requests } = await startStub(t, (request, index) => {
      if (index === 0) return { status: 101, headers: { Connection: 'Upgrade', Upgrade: 'websocket' } };
      const { status, headers, body } = stored(request);
      return { status, headers: { ...headers, 'Content-Encoding': 'gzip' }, body: gzipSync(body) };
    });

    await ottla.publish('t', { value: 1 });

    assert.deepEqual(requests.map(({ headers }) => headers['accept-encoding']), ['gzip', 'gzip']);
  });

  it('repeat the timestamp of each event with an id, so that they replace no cancelled job', async (t) => {
    const { ottla, requests } = await startStub(t, (request, index) => (index === 0 ? gatewayError(502) : stored(request)));
    const producer = ottla.producer('t', { lingerMs: 60_000 });
    const events = [{ id: 'a', timestamp: null }, { id: 'b', timestamp: 5 }, {}].map((event) => ({ ...event, partition: 0 }));

    await Promise.all([...events.map((event) => producer.send(event)), producer.flush()]);

    const [first, retry] = requests.map(({ body }) => body.events.map((event) => event.timestamp));
    assert.ok(first[0] > 5);
    assert.deepEqual([first, retry], Array(2).fill([first[0], 5, first[0]]));
  });

  it('each change of the cause is logged once', async (t) => {
    const replies = [gatewayError(), gatewayError(), gatewayError(521)];
    const { ottla, warnings } = await startStub(t, (request) => replies.shift() ?? stored(request));
    await ottla.publish('t', { value: 1 });
    assert.deepEqual(warnings.map((warning) => warning.match(/: (\d+) page/)[1]), ['404', '521']);
  });

  for (const [form, header] of Object.entries({ seconds: () => '1', date: () => new Date(Date.now() + 2100).toUTCString() })) {
    it(`Retry-After in the form of ${form} lengthens the backoff`, async (t) => {
      const busy = () => problem(429, 'busy', true, { 'Retry-After': header() });
      const { ottla, requests } = await startStub(t, (request, index) => (index === 0 ? busy() : stored(request)));
      await ottla.publish('t', { value: 1 });
      assert.ok(requests[1].atMs - requests[0].atMs > 900);
    });
  }

  it('Retry-After in the format of asctime is in UTC', async (t) => {
    const zone = process.env.TZ;
    t.after(() => (zone === undefined ? delete process.env.TZ : (process.env.TZ = zone)));
    process.env.TZ = 'Asia/Tokyo';
    const date = new Date(Date.now() + 60_000).toUTCString().replace(/, (\d+) (\w+) (\d+) (\S+) GMT/, ' $2 $1 $4 $3');
    const busy = await startStub(t, () => problem(503, 'busy', true, { 'Retry-After': date }));

    await assert.rejects(new Ottla(busy.url, { timeoutMs: 1000, warn() {} }).publish('t', { value: 1 }), { name: 'OttlaError' });

    assert.equal(busy.requests.length, 1);
  });

  it('Retry-After delays neither another URL nor the deadline', async (t) => {
    const busy = await startStub(t, () => problem(503, 'busy', true, { 'Retry-After': '60' }));
    const idle = await startStub(t, stored);
    await new Ottla(`${busy.url},${idle.url}`, { timeoutMs: 30_000, warn() {} }).publish('t', { value: 1 });

    const publish = new Ottla(busy.url, { timeoutMs: 300, warn() {} }).publish('t', { value: 1 }, { signal: AbortSignal.timeout(30_000) });
    await assert.rejects(publish, { name: 'OttlaError', retriable: true });
  });

  it('an unset condition selects no jobs', async (t) => {
    const { ottla, requests } = await startStub(t, () => json({ count: 0 }));
    await assert.rejects(ottla.jobs.discard('q', { state: 'dead', error: undefined }), /"error" is undefined/);
    await assert.rejects(ottla.jobs.describe('q', { state: 'dead', key: null }), /"key" is null/);
    await assert.rejects(ottla.jobs.cancel('q'), TypeError);
    assert.deepEqual(requests, []);
  });

  it('a request names the library and its version', async (t) => {
    const { ottla, requests } = await startStub(t, stored);
    await ottla.publish('t', { value: 1 });
    const { version } = JSON.parse(readFileSync('node_modules/ottla/package.json', 'utf8'));
    assert.equal(requests[0].headers['user-agent'], `ottla-node/${version}`);
  });
});

/** Each call that has a deadline. */
const calls = {
  publish: (ottla, options) => ottla.publish('t', { value: 1 }, options),
  send: (ottla, options) => ottla.producer('t', options).send({ value: 1 }),
  transaction: (ottla, options) => ottla.transaction([{ topic: 't', value: 1 }], options),
  read: (ottla, options) => ottla.read('t', options),
  apply: (ottla, options) => ottla.apply('topics: []', options),
  create: (ottla, options) => ottla.topics.create('t', {}, options),
  describe: (ottla, options) => ottla.topics.describe('t', options),
  list: (ottla, options) => ottla.topics.list(options).next(),
  alter: (ottla, options) => ottla.topics.alter('t', {}, options),
  delete: (ottla, options) => ottla.topics.delete('t', options),
  attempts: (ottla, options) => ottla.webhooks.attempts('w', options).next(),
  test: (ottla, options) => ottla.webhooks.test('w', options),
  resend: (ottla, options) => ottla.webhooks.resend('w', { since: 0 }, options),
  'jobs.list': (ottla, options) => ottla.jobs.list('q', { state: 'dead' }, options).next(),
  'jobs.describe': (ottla, options) => ottla.jobs.describe('q', 'id', options),
  cancel: (ottla, options) => ottla.jobs.cancel('q', 'id', options),
  runNow: (ottla, options) => ottla.jobs.runNow('q', 'id', options),
  redrive: (ottla, options) => ottla.jobs.redrive('q', [{ topic: 't', partition: 0, offset: 0 }], options),
  discard: (ottla, options) => ottla.jobs.discard('q', { all: true }, options),
  countByError: (ottla, options) => ottla.jobs.countByError('q', { all: true }, options),
  clearKey: (ottla, options) => ottla.jobs.clearKey('q', 'k', options),
  resendJobs: (ottla, options) => ottla.jobs.resend('q', { since: 0 }, options),
  request: (ottla, options) => ottla.request('GET', '/topic', undefined, options),
};

describe('deadlines and cancellation', { concurrency: true }, () => {
  it('each call ends at its deadline', async (t) => {
    const { ottla } = await startStub(t, never, { timeoutMs: 200 });
    const ends = Object.entries(calls).map(([name, call]) => assert.rejects(call(ottla), { code: 'no_response' }, name));
    await beforeAttemptTimeout(Promise.all(ends));
  });

  it('each call can be cancelled', async (t) => {
    const cancel = new AbortController();
    const reason = new Error('enough');
    const { ottla } = await startStub(t, (_, index) => {
      if (index === Object.keys(calls).length - 1) cancel.abort(reason);
      return never();
    });

    const ends = Object.entries(calls).map(([name, call]) => assert.rejects(call(ottla, { signal: cancel.signal }), reason, name));

    assert.equal(getEventListeners(cancel.signal, 'abort').length, 1, 'Node warns of more than ten.');
    await beforeAttemptTimeout(Promise.all(ends));
  });

  it('no call sends a request after its signal has aborted, or ignores a misplaced signal', async (t) => {
    const { ottla, requests } = await startStub(t, () => problem(400, 'sent', false));
    for (const [name, call] of Object.entries(calls)) {
      await assert.rejects(call(ottla, { signal: AbortSignal.abort() }), { name: 'AbortError' }, name);
      await assert.rejects(async () => call(ottla, AbortSignal.abort()), TypeError, name);
    }
    assert.deepEqual(requests, []);
  });

  it('no call takes the JSON of a gateway for a result', async (t) => {
    const { url } = await startStub(t, () => json({ status: 'maintenance' }));
    const ends = Object.entries(calls).filter(([name]) => name !== 'request').map(async ([name, call]) => {
      const cancel = new AbortController();
      const ottla = new Ottla(url, { warn: (message) => cancel.abort(new Error(message)) });
      await assert.rejects(call(ottla, { signal: cancel.signal }), /200 .*maintenance/, name);
    });
    await Promise.all(ends);
  });

  it('a node that does not respond gets only its share of the deadline', async (t) => {
    const [silent, healthy] = [await startStub(t, never), await startStub(t, stored)];
    const ottla = new Ottla(`${silent.url},${healthy.url}`, { timeoutMs: 10_000, warn() {} });
    await beforeAttemptTimeout(ottla.publish('t', { value: 1 }));
  });

  it('a read may wait beyond the deadline, and a linger is no part of it', async (t) => {
    const afterDeadline = () => sleep(5100).then(() => json({ events: [], cursor: 'c' }));
    const { ottla } = await startStub(t, (request) => (request.method === 'GET' ? afterDeadline() : stored(request)), { timeoutMs: 5000 });
    await Promise.all([ottla.read('t', { waitMs: 20_000 }), ottla.producer('t', { lingerMs: 5100 }).send({ value: 1 })]);
  });

  it('cancelled calls keep no process alive', async (t) => {
    const busy = problem(503, 'busy', true, { 'Retry-After': '60' });
    const { url } = await startStub(t, ({ query }) => (query.get('topic') === 'busy' ? busy : never()));
    const output = await runScript(`
      const cancel = new AbortController();
      const options = { signal: cancel.signal };
      const ottla = new Ottla('${url}', { warn: () => setImmediate(() => cancel.abort()) });
      const results = await Promise.allSettled([
        ottla.publish('silent', {}, options),
        ottla.publish('busy', {}, options),
        ottla.producer('silent', { ...options, lingerMs: 3_600_000 }).send({}),
        ottla.stream('busy', options).next(),
      ]);
      console.log(results.map((result) => result.status).join());`);
    assert.equal(output, 'rejected,rejected,rejected,fulfilled\n');
  });

  it('a cancelled call closes the connection that it is opening', async (t) => {
    // This peer completes neither a handshake nor a tunnel, except that it opens the tunnel to one host.
    let stalled = 0;
    const allStalled = deferred();
    const peer = net.createServer((socket) => {
      socket.on('error', () => {}).on('data', (bytes) => {
        if (bytes.includes('CONNECT handshake.test')) socket.write('HTTP/1.1 200 OK\r\n\r\n');
        else if (++stalled === 3) allStalled.resolve(json({}));
      });
    });
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    t.after(() => peer.close());
    const address = `127.0.0.1:${peer.address().port}`;
    const { url } = await startStub(t, () => allStalled);

    // Without timers, only the cancellation can close a connection, and so let the process end.
    const output = await runScript(`
      const { setTimeout } = globalThis;
      globalThis.setTimeout = (_, delayMs) => setTimeout(() => {}, delayMs);
      const cancel = new AbortController();
      const hosts = ['${address}', 'tunnel.test', 'handshake.test'];
      const calls = hosts.map((host) => new Ottla('https://' + host).publish('t', {}, { signal: cancel.signal }));
      await new Ottla('${url}').request('GET', '/stalled');
      cancel.abort();
      console.log((await Promise.allSettled(calls)).map((result) => result.reason.name).join());`, { HTTPS_PROXY: address });

    assert.equal(output, 'AbortError,AbortError,AbortError\n');
  });

  it('workers and consumers stop although the server does not respond', async (t) => {
    const lease = { topic: 't', partition: 0, offset: 0, delivery: 1, lease: 'l', value: 1 };
    const replies = {
      'POST /queue/busy/take': json({ events: [lease], lost: [], lease_ms: 600_000 }),
      'POST /consumer': json({ consumer_id: 1 }),
      'GET /events': json({ events: [lease], cursor: 'c', assignment: [{ partition: 0 }], revoking: [] }),
    };
    const stop = new AbortController();
    const { ottla } = await startStub(t, ({ method, path }) => replies[`${method} ${path}`] ?? never());
    const options = { group: 'g', signal: stop.signal };
    let started = 0;
    const handle = async () => {
      if (++started === 3) stop.abort();
      else await once(stop.signal, 'abort');
      return [];
    };

    const loops = [ottla.consume('t', options, handle), ottla.transform('t', options, handle)];
    await beforeAttemptTimeout(Promise.all([...loops, ottla.work('busy', handle, options), ottla.work('idle', handle, options)]));
  });

  it('a handler that outlasts the time for a stop is still acknowledged', async (t) => {
    const job = { topic: 't', partition: 0, offset: 0, delivery: 1, lease: 'l' };
    const { ottla, requests } = await startStub(t, () => json({ events: [job], lost: [], lease_ms: 600_000 }));
    const stop = new AbortController();
    const handle = () => {
      stop.abort();
      return sleep(8100);
    };
    await ottla.work('q', handle, { signal: stop.signal });
    assert.deepEqual(requests.at(-1).body, { accept: ['l'] });
  });
});

describe('a token function', () => {
  const requireToken = (token) => (request) =>
    request.headers.authorization === `Bearer ${token()}` ? stored(request) : problem(401, 'unauthenticated', false);

  it('is called once for all requests that used a token', async (t) => {
    let valid = 1;
    let issued = 0;
    const { ottla, warnings } = await startStub(t, requireToken(() => valid), { token: async () => String(++issued) });
    const publishMany = () => Promise.all(range(10).map(() => ottla.publish('t', { value: 1 })));

    await publishMany();
    valid = 2;
    await publishMany();

    assert.deepEqual([issued, warnings], [2, []]);
  });

  it('is called again after a failure, a malformed token and a second 401, and no token is logged', async (t) => {
    const results = [() => assert.fail('offline'), () => 'secret\n', () => 'secret', () => 'secret', () => 'valid'];
    const { ottla, warnings } = await startStub(t, requireToken(() => 'valid'), { token: () => results.shift()() });

    await ottla.publish('t', { value: 1 });

    assert.match(warnings.join(), /token function failed: offline.*new token was rejected/);
    assert.doesNotMatch(warnings.join(), /secret/);
  });

  it('is called again after the 401 of a gateway', async (t) => {
    let issued = 0;
    const respond = (request, index) => (index === 0 ? gatewayError(401) : stored(request));
    const { ottla } = await startStub(t, respond, { token: () => `t${++issued}` });
    await ottla.publish('t', { value: 1 });
    assert.equal(issued, 2);
  });

  it('that never returns blocks neither the deadline nor the next call', async (t) => {
    const { ottla } = await startStub(t, stored, { token: never, timeoutMs: 100 });
    await assert.rejects(ottla.publish('t', { value: 1 }), { code: /token_failed|no_response/, mayBeAppended: false });

    const cancel = new AbortController();
    const token = () => (cancel.signal.aborted ? 'valid' : (cancel.abort(), never()));
    const patient = (await startStub(t, stored, { token })).ottla;
    await assert.rejects(patient.publish('t', { value: 1 }, { signal: cancel.signal }), { name: 'AbortError' });
    await beforeAttemptTimeout(patient.publish('t', { value: 1 }));
  });
});

describe('a producer', () => {
  it('holds back its callers while the buffer is full, without lingering, and fails no send', async (t) => {
    const [received, mayReply] = [deferred(), deferred()];
    const { ottla, requests } = await startStub(t, (request) => (received.resolve(), mayReply.then(() => stored(request))));
    const producer = ottla.producer('t', { lingerMs: 3_600_000, bufferBytes: 20 });
    await producer.ready();
    const sends = range(4).map((value) => producer.send({ value }));
    const ready = producer.ready().then(() => 'ready');

    assert.equal(await Promise.race([ready, received.then(() => 'held')]), 'held');
    mayReply.resolve();

    await Promise.all([ready, ...sends]);
    assert.deepEqual(requests.map(({ body }) => body.events.map((event) => event.value)), [[0, 1], [2, 3]]);
  });

  it('logs the first failure of each kind', async (t) => {
    const { ottla, warnings } = await startStub(t, ({ body }) => problem(404, body.events[0].value, false));
    const producer = ottla.producer('t');
    for (const value of ['one', 'one', 'two', 'one']) await producer.send({ value }).catch(() => {});
    assert.deepEqual(warnings.map((warning) => warning.match(/topic t failed with (\w+)/)[1]), ['one', 'two']);
  });

  for (const [writer, tooLarge] of Object.entries({ gateway: gatewayError(413), Ottla: problem(413, 'batch_too_large', false) })) {
    it(`keeps the smaller size after a 413 of ${writer}`, async (t) => {
      const { ottla, requests } = await startStub(t, (request) => (request.bytes > 1000 ? tooLarge : stored(request)));
      const producer = ottla.producer('t');
      const sendMany = () => Promise.all(range(64).map((key) => producer.send({ key, value: 'x'.repeat(100) })));
      await sendMany();
      const firstRound = requests.splice(0).filter((request) => request.bytes <= 1000);

      await sendMany();

      assert.deepEqual(firstRound.flatMap(({ body }) => body.events.map((event) => event.key)), range(64));
      assert.ok(requests.filter((request) => request.bytes > 1000).length <= 1);
    });
  }

  it('keeps its size after an event that is too large for the topic', async (t) => {
    const tooLarge = problem(413, 'record_too_large', false);
    const respond = (request) => (request.body.events.some((event) => event.value) ? tooLarge : stored(request));
    const { ottla, requests } = await startStub(t, respond);
    const producer = ottla.producer('t', { lingerMs: 3_600_000 });
    await Promise.allSettled([...range(8).map((n) => producer.send({ value: n === 0 })), producer.flush()]);

    await Promise.all([...range(8).map(() => producer.send({})), producer.flush()]);

    assert.equal(requests.at(-1).body.events.length, 8);
  });
});

describe('the limit on producers', () => {
  /** Starts a stub whose clock advances by 80 s with each rejection, so that two of them exceed the default deadline. */
  async function startLimitedStub(t, respond, options) {
    const now = performance.now.bind(performance);
    let aheadMs = 0;
    t.mock.method(performance, 'now', () => now() + aheadMs);
    const refuse = (code = 'too_many_producers') => ((aheadMs += 80_000), problem(429, code, true));
    return startStub(t, (request, index) => respond({ index, refuse }), options);
  }

  it('delays a transaction beyond the deadline, unless it may be committed', async (t) => {
    const replies = { 2: json({ committed: true }), 3: gatewayError() };
    const { ottla } = await startLimitedStub(t, ({ index, refuse }) => replies[index] ?? refuse());
    await ottla.transaction([{ topic: 't' }]);
    await assert.rejects(ottla.transaction([{ topic: 't' }]), { code: 'too_many_producers', mayBeAppended: true });
  });

  it('fails a call at a timeout that was set', async (t) => {
    const respond = ({ index, refuse }) => (index < 2 ? refuse() : problem(400, 'too_late', false));
    const { ottla } = await startLimitedStub(t, respond, { timeoutMs: 120_000 });
    await assert.rejects(ottla.transaction([{ topic: 't' }]), { code: 'too_many_producers', mayBeAppended: false });
  });

  it('is the only one that extends the deadline', async (t) => {
    const respond = ({ index, refuse }) => (index < 2 ? refuse('too_many_ids') : problem(400, 'too_late', false));
    const { ottla } = await startLimitedStub(t, respond);
    await assert.rejects(ottla.publish('t', { id: '0' }), { code: 'too_many_ids', mayBeAppended: false });
  });

  it('does not delay a cancellation', async (t) => {
    const stop = new AbortController();
    const rejection = problem(429, 'too_many_producers', true, { 'Retry-After': '60' });
    const { ottla, requests } = await startStub(t, () => rejection, { warn: () => stop.abort() });
    await assert.rejects(ottla.publish('t', { id: '0' }, { signal: stop.signal }), { name: 'AbortError' });
    assert.equal(requests.length, 1);
  });
});

describe('a worker whose event loop was blocked', () => {
  /** Leases a job to each of two loops at once. The handler that starts first takes `blockedMs` without yielding. */
  async function workOnTwoJobs(t, blockedMs, renew, blockedAgainMs = () => 0) {
    const [bothTakes, steps] = [deferred(), []];
    const lease = { lost: [], lease_ms: 30_000 };
    let takes = 0;
    const { ottla, warnings } = await startStub(t, async ({ path, body }) => {
      const isOfWaitingJob = (tokens) => tokens !== undefined && ![tokens].flat().includes(blockingLease);
      if (isOfWaitingJob(body.postpone)) steps.push('postpone');
      if (isOfWaitingJob(body.renew)) return steps.push('renew') && renew(body.renew, lease);
      if (!path.endsWith('/take')) return json(lease);
      const offset = takes++;
      if (takes === 2) bothTakes.resolve();
      await bothTakes;
      return json({ ...lease, events: [{ topic: 't', partition: 0, offset, delivery: 1, lease: `l${offset}` }] });
    });
    const now = performance.now.bind(performance);
    let blockingLease;
    t.mock.method(performance, 'now', () => now() + (blockingLease ? blockedMs : 0) + blockedAgainMs());

    await ottla.work('q', (job) => void (steps.push('start'), (blockingLease ??= job.lease)), { concurrency: 2, maxJobs: 2 });
    return { steps, warnings };
  }

  it('does not start a job that another worker has taken meanwhile', async (t) => {
    const { steps, warnings } = await workOnTwoJobs(t, 31_000, (token, lease) => json({ ...lease, lost: [token] }));

    assert.deepEqual(steps, ['start', 'renew', 'postpone']);
    assert.match(warnings.join(), /Lease lost before the handler could start/);
  });

  it('gives a job back if it cannot renew its expired lease', async (t) => {
    const { steps } = await workOnTwoJobs(t, 31_000, () => gatewayError(502));

    assert.deepEqual(steps, ['start', 'renew', 'renew', 'postpone']);
  });

  it('keeps a job whose renewal has failed while the loop was blocked again', async (t) => {
    let renewals = 0;
    const renew = (_, lease) => (++renewals <= 2 ? gatewayError(504) : json(lease));

    const { steps } = await workOnTwoJobs(t, 31_000, renew, () => (renewals > 0 ? 31_000 : 0));

    assert.deepEqual(steps, ['start', 'renew', 'renew', 'renew', 'start']);
  });

  it('renews an aged lease before it starts the job', async (t) => {
    const { steps } = await workOnTwoJobs(t, 25_000, (_, lease) => json(lease));

    assert.deepEqual(steps, ['start', 'renew', 'start']);
  });

  it('starts a fresh job without a renewal', async (t) => {
    const { steps } = await workOnTwoJobs(t, 0, (_, lease) => json(lease));

    assert.deepEqual(steps, ['start', 'start']);
  });
});

describe('values', () => {
  it('that JSON would change are rejected before anything is sent', async (t) => {
    const { ottla, requests } = await startStub(t, () => problem(400, 'sent', false));
    for (const bad of [NaN, Infinity, -Infinity, new Date('31.01.2030'), new Map([[1, 2]]), new Set([1]), Promise.resolve(1)]) {
      const fields = ['delay_ms', 'due_at', 'timestamp', 'partition', 'key', 'id', 'schema_id', 'value'].map((name) => ({ [name]: bad }));
      for (const event of [...fields, { value: { deep: [bad] } }, { headers: { name: bad } }, { value: [Buffer.from('nested')] }]) {
        await assert.rejects(ottla.publish('t', event), TypeError);
        await assert.rejects(ottla.transaction([{ topic: 't', ...event }]), TypeError);
        assert.throws(() => ottla.producer('t').send(event), TypeError);
      }
      await assert.rejects(ottla.jobs.reschedule('q', 'id', { due_at: bad }), /"due_at"/);
      await assert.rejects(ottla.topics.alter('t', { retention_ms: bad }), TypeError);
      await assert.rejects(ottla.webhooks.resend('w', { since: 0, until: bad }), TypeError);
      await assert.rejects(ottla.read('t', { maxEvents: bad }), TypeError);
      await assert.rejects(ottla.consume('t', { group: 'g', sessionTimeoutMs: bad }, () => {}), TypeError);
    }
    for (const value of [undefined, () => 1, Symbol(), new Error('broken')]) await assert.rejects(ottla.publish('t', { value }), TypeError);
    await assert.rejects(ottla.read('t', { waitMs: NaN }), RangeError);
    for (const name of ['lingerMs', 'batchBytes', 'bufferBytes']) assert.throws(() => ottla.producer('t', { [name]: NaN }), RangeError);
    for (const timeoutMs of [NaN, 0, '5']) assert.throws(() => new Ottla('http://localhost', { timeoutMs }), RangeError);
    assert.deepEqual(requests, []);
  });

  it('and keys that are binary are sent as bytes', async (t) => {
    const { ottla, requests } = await startStub(t, stored);
    const bytes = new Uint8Array([0, 0xff, 0, 0xfe, 0]).subarray(1, 4);
    for (const form of [bytes, Buffer.from(bytes), bytes.slice().buffer]) await ottla.publish('t', { key: form, value: form });
    assert.deepEqual(requests.map(({ body }) => body.events[0]), Array(3).fill({ key_base64: '/wD+', value_base64: '/wD+' }));
  });
});

describe('a forward proxy', () => {
  it('gets the requests that the variables select', async (t) => {
    const proxy = await startStub(t, stored);
    const direct = await startStub(t, stored);
    const routes = [
      [{ HTTP_PROXY: proxy.url }, 'http://upper.test'],
      [{ http_proxy: proxy.url.replace('http://', ''), HTTP_PROXY: 'http://unused.test' }, 'http://lower.test'],
      [{ HTTP_PROXY: proxy.url, NO_PROXY: 'lain.test, plain.test:81' }, 'http://plain.test'],
      [{ HTTP_PROXY: proxy.url }, direct.url],
      // Linux connects this address to the local host.
      ...['*', 'other.test, 0.0.0.0'].map((no_proxy) => [{ HTTP_PROXY: proxy.url, no_proxy }, direct.url.replace('127.0.0.1', '0.0.0.0')]),
      [{ HTTPS_PROXY: proxy.url }, direct.url.replace('127.0.0.1', '0.0.0.0')],
    ];

    await runScript(`
      for (const [variables, url] of ${JSON.stringify(routes)}) {
        process.env = variables;
        await new Ottla(url, { timeoutMs: 20_000 }).publish('t', { value: 1 });
      }`, {});

    assert.deepEqual(proxy.requests.map(({ url }) => new URL(url).host), ['upper.test', 'lower.test', 'plain.test']);
    assert.equal(direct.requests.length, 4);
  });

  it('gets its credentials, and errors name it without them', async (t) => {
    const proxy = await startStub(t, () => gatewayError(407));
    const output = await runScript(
      `await new Ottla('http://ottla.test').topics.delete('t').catch((error) => console.log(error.message));
      process.env.HTTP_PROXY = 'socks5://ada:s%40cret@proxy.test';
      try { new Ottla('http://ottla.test'); } catch (error) { console.log(error.message); }
      process.env.NO_PROXY = '.ottla.test';
      new Ottla('http://eu.ottla.test,http://ottla.test');`,
      { HTTP_PROXY: proxy.url.replace('//', '//ada:s%40cret@') },
    );

    assert.equal(proxy.requests[0].headers['proxy-authorization'], `Basic ${btoa('ada:s@cret')}`);
    assert.match(output, new RegExp(`through the proxy ${proxy.url}.*407.*HTTP_PROXY must look like`, 's'));
    assert.doesNotMatch(output, /cret/);
  });
});

it('another runtime uses its own fetch', async (t) => {
  const { url, requests } = await startStub(t, stored);
  const runtime = "Object.defineProperty(globalThis,'navigator',{value:{userAgent:'Deno/2'}})";
  await runScript(`await new Ottla('${url}').publish('t', {});`, { NODE_OPTIONS: `--import=data:text/javascript,${runtime}` });
  assert.deepEqual(requests.map(({ headers }) => headers['sec-fetch-mode']), ['cors']);
});

it('require and import load the same classes', async () => {
  const script = `
    const required = require('ottla');
    require('ottla/testing');
    import('ottla').then((imported) => {
      const names = Object.keys(required).filter((name) => imported[name] === required[name]);
      console.log(names.sort().join());
    });`;
  const flags = ['--no-experimental-require-module'].filter((flag) => process.allowedNodeEnvironmentFlags.has(flag));

  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--input-type=commonjs', '-e', script], { env: {} });

  assert.equal(stdout, 'Ottla,OttlaError,Postpone,Producer,Rejected,RetryLater,traceContextOf,withTraceContext\n');
});

it('a unit test can construct an event and a job', async () => {
  const event = testing.createEvent({ key: 'ada', value: { cents: 12 } });
  assert.deepEqual([event.topic, event.offset, event.key, event.rawValue], ['test', 0, 'ada', '{"cents":12}']);
  assert.notEqual(event.uid, testing.createEvent().uid);

  const job = testing.createJob({ value: 1, delivery: 3 });
  await assert.rejects(job.acceptWith([{ topic: 'results', value: NaN }]), TypeError);
  await job.acceptWith([{ topic: 'results', value: 2 }]);
  assert.deepEqual([job.delivery, job.leaseLost.aborted, job.acceptedWith], [3, false, [{ topic: 'results', value: 2 }]]);
  await assert.rejects(job.acceptWith([]), /already been accepted/);
  await assert.rejects(testing.createJob({ leaseLost: AbortSignal.abort() }).acceptWith([]), { code: 'lease_lost' });
});

describe('large integers', () => {
  const ids = [1234567890123456789n, -9007199254740992n, { deep: 9007199254740993n }];
  const exact = { ids, safe: 9007199254740991, text: '9007199254740993' };
  const idsText = '[1234567890123456789,-9007199254740992,{"deep":9007199254740993}]';
  const exactText = `{"ids":${idsText},"safe":9007199254740991,"text":"9007199254740993"}`;
  const reply = (body) => ({ status: 200, headers: { 'Content-Type': 'application/json' }, body });

  it('only an unsafe integer is read as a BigInt', async (t) => {
    const others = '[1e21,1234567890123456789.5,0.12345678901234567,-0]';
    const events = `[{"uid":"a","key":18446744073709551615,"value":${exactText}},{"uid":"b","value":${others}}]`;
    const { ottla } = await startStub(t, () => reply(`{"cursor":"c","events":${events}}`));

    for (const page of [await ottla.read('t'), await ottla.request('GET', '/events')]) {
      assert.deepEqual(page.events.map((event) => event.value), [exact, JSON.parse(others)]);
      assert.equal(page.events[0].key, 18446744073709551615n);
    }
  });

  it('integers are read as with a reviver, at any position', async (t) => {
    const tokens = [
      '9007199254740991', '9007199254740992', '-9007199254740993', '1'.repeat(400), '1e-0000000000000000002', '1E+0000000000000000002',
      '12345678901234567890e1', '-0.12345678901234567890', '"12345678901234567890"', '"\\":12345678901234567890,"', '"\\\\"',
      '{"__proto__":12345678901234567890,"12345678901234567890":[ 12345678901234567891\n]}',
    ];
    const pairs = tokens.flatMap((first) => tokens.map((second) => `${first},${second}`));
    const text = `[${pairs.flatMap((pair) => range(16).map((spaces) => `[${' '.repeat(spaces)}${pair}]`))}]`;
    const { ottla } = await startStub(t, () => reply(`{"events":[{"uid":"a","value":${text}}],"cursor":"c"}`));
    const isUnsafe = (value, source) => Math.abs(value) > Number.MAX_SAFE_INTEGER && /^-?\d+$/.test(source);
    const expected = JSON.parse(text, (_, value, { source }) => (source && isUnsafe(value, source) ? BigInt(source) : value));

    assert.deepEqual((await ottla.read('t')).events[0].value, expected);
  });

  it('a BigInt is written as a number', async (t) => {
    const { ottla, requests } = await startStub(t, () => problem(400, 'invalid_request', false));
    const calls = [
      () => ottla.publish('t', { value: exact }),
      () => ottla.producer('t').send({ value: exact }),
      () => ottla.transaction([{ topic: 't', value: exact }]),
      () => ottla.schedules.create('s', { topic: 't', cron: '* * * * *', value: exact }),
      () => ottla.request('POST', '/events', { value: exact }),
    ];

    for (const call of calls) await assert.rejects(call(), { code: 'invalid_request' });

    assert.deepEqual(requests.map(({ text }) => text.includes(`"value":${exactText}`)), calls.map(() => true));
    assert.equal(testing.createJob({ value: exact }).rawValue, exactText);
  });
});

describe('time ranges and deleted events', () => {
  it('a stream with until ends with the first page that has not ended early', async (t) => {
    const pages = [{ scan_limit_reached: true }, { events: [{ value: 1 }], scan_limit_reached: true }, { events: [{ value: 2 }] }];
    const respond = (_, n) => (pages[n] ? json({ events: [], cursor: `c${n}`, ...pages[n] }) : problem(400, 'past_end', false));
    const { ottla, requests } = await startStub(t, respond);

    const events = await Array.fromAsync(ottla.stream('t', { from: '2026-01-01', until: '2026-02-01' }));

    assert.deepEqual(events.map((event) => event.value), [1, 2]);
    assert.deepEqual(requests.map(({ query }) => `${query.get('from')} ${query.get('until')}`), pages.map(() => '2026-01-01 2026-02-01'));
  });

  it('a page and a stream warn of deleted events', async (t) => {
    const skipped = [{ topic: 't', partition: 0, from: 1, to: 6 }];
    const { ottla, warnings } = await startStub(t, () => json({ events: [{ value: 6 }], cursor: 'c', skipped }));

    assert.deepEqual((await ottla.read('t')).skipped, skipped);
    await ottla.stream('t').next();

    assert.deepEqual(warnings, Array(2).fill(`ottla: Events were deleted before they were read: ${JSON.stringify(skipped)}`));
  });
});

describe('keys', () => {
  it('a backward stream continues past empty pages that are not the end', async (t) => {
    const pages = [{ scan_limit_reached: true }, { skipped: [{ partition: 0 }] }, { events: [{ value: 1 }] }, {}];
    const { ottla, requests } = await startStub(t, (_, n) => json({ events: [], cursor: `c${n}`, ...pages[n] }));

    const values = [];
    for await (const { value } of ottla.stream('t', { key: 'k', order: 'newest' })) values.push(value);

    assert.deepEqual(values, [1]);
    assert.deepEqual(requests.map(({ query }) => query.get('cursor')), [null, 'c0', 'c1', 'c2']);
  });

  it('a wait for a partial erasure fails', async (t) => {
    const { ottla } = await startStub(t, (_, n) => json({ erased_events: 0, state: ['running', 'partial', 'completed'][n] }));
    await assert.rejects(ottla.topics.waitForErasure('t', 'e'), { code: 'erasure_partial' });
  });

  it('a missing or ambiguous key selects nothing', async (t) => {
    const { ottla, requests } = await startStub(t, () => problem(400, 'invalid_request', false));

    for (const key of [undefined, null, 7, { id: 7 }]) {
      await assert.rejects(ottla.read('t', { key }), TypeError);
      await assert.rejects(ottla.topics.erase('t', [key]), TypeError);
    }
    await assert.rejects(ottla.topics.erase('t', 'u42'), TypeError);

    assert.deepEqual(requests, []);
  });
});
