// Runs each row of the table in docs/internals/workers.md against each client. Only that table can exempt a client from a case.
//
// Each library has a test program with the arguments `work|consume|read NAME HANDLER CONCURRENCY`. Its handler prints
// "start OFFSET DELIVERY", and then does what the event's value says, such as "fail", or "wait" until $FINISH_FILE exists. On SIGTERM,
// the program stops its client and logs "stopping". A second SIGTERM forces the stop. The action "slow" takes 250 ms.
//
// With the arguments `publish NAME one|many COUNT`, it publishes one event and waits for it, or sends COUNT events of 4,000 bytes through
// a producer and flushes. It then prints "stored", or "failed CODE", and returns without calling exit. SIGTERM cancels a publish of one.
//
// These variables are optional: TIMEOUT_MS is the deadline of a call, SESSION_TIMEOUT_MS is the session timeout of a consumer, and
// TOKEN_PATH is a file that the client's token function reads. MAX_JOBS and STOP_WHEN_IDLE make a worker end by itself.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve as absolute } from 'node:path';
import { test } from 'node:test';
import { startOttla, startProxy, until } from './harness.mjs';

const clients = {
  Node: {
    command: (args) => ['node', 'contract-client.mjs', ...args],
    failureLog: /broken\s+at failInHandler/,
    unusableHandlers: ['generator', 'asyncGenerator'],
  },
  Python: {
    command: (args) => ['python3', 'contract_client.py', ...args],
    failureLog: /in fail_in_handler.*broken/s,
    unusableHandlers: ['coroutine', 'wrapped_coroutine', 'generator', 'async_generator'],
  },
  asyncio: {
    command: (args) => ['python3', 'contract_async_client.py', ...args],
    failureLog: /in fail_in_handler.*broken/s,
    unusableHandlers: ['generator', 'async_generator'],
  },
  Java: {
    command: (args) => ['java', '-XX:TieredStopAtLevel=1', '-cp', 'lib/*:classes', 'ContractClient', ...args],
    failureLog: /broken\s+at ContractClient.failInHandler/,
  },
  CLI: {
    command([mode, name, handler, concurrency], { MAX_JOBS, STOP_WHEN_IDLE, HOLD }) {
      const program = handler === 'handle' ? ['sh', 'contract-command.sh'] : [handler];
      const produce = `ottla produce ${name} --compression none`;
      if (mode === 'publish') return ['sh', '-c', `printf '%04000d\\n' $(seq ${concurrency}) | ${produce} && echo stored`];
      const options = ['--concurrency', concurrency, '--postpone', '1h', ...(HOLD ? ['--hold'] : [])];
      const conditions = [...(MAX_JOBS ? ['--max-jobs', MAX_JOBS] : []), ...(STOP_WHEN_IDLE ? ['--stop-when-idle'] : [])];
      if (mode === 'work') return ['ottla', 'work', name, ...options, ...conditions, '--', ...program];
      return ['ottla', 'consume', name, '--follow', '--format', 'start %o 1\\n%v\\n', ...(mode === 'consume' ? ['--group', name] : [])];
    },
    failureLog: /exit code 3/,
    unusableHandlers: ['./no-such-program'],
    // The handler of `ottla consume` is the write to standard output. It fails if the pipe is closed, and blocks if the pipe is full.
    consumesToOutput: true,
  },
};

const nested = (depth) => '['.repeat(depth) + ']'.repeat(depth);
const unusualValues = [
  '1', '9'.repeat(5000), '[-1e99999]', nested(500), nested(5000), '"\\ud800"', '"\xff"', '"\xed\xa0\x80"', '{', '', '2',
].map((text) => Buffer.from(text, 'latin1'));

/** A client process in its own process group, which is killed when the test ends. */
class Program {
  output = '';
  log = '';

  constructor(t, [command, ...args], variables) {
    this.finishFile = `finish-${randomUUID()}`;
    const env = { ...process.env, ...variables, FINISH_FILE: this.finishFile };
    this.child = spawn(command, args, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    this.child.stdout.on('data', (data) => (this.output += data));
    this.child.stderr.on('data', (data) => (this.log += data));
    this.exitCode = once(this.child, 'close').then(([code]) => code);
    t.after(() => this.signalGroup('SIGKILL'));
  }

  /** The handler's calls so far, each as "OFFSET DELIVERY". */
  get calls() {
    return this.output.match(/(?<=^start ).*(?=\n)/gm) ?? [];
  }

  awaitCalls(count) {
    return until(() => this.calls.length >= count);
  }

  finishHandler() {
    writeFileSync(this.finishFile, '');
  }

  async stop() {
    this.child.kill('SIGTERM');
    await until(() => this.log.includes('stopping'));
  }

  signalGroup(signal) {
    try {
      process.kill(-this.child.pid, signal);
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }
}

/** The fixture of one case for one client: a topic, a queue or group of the same name, and a proxy. */
class Fixture {
  /** Sees the body of each request of the client. It may return another body or a `Response`, or throw to drop the request. */
  intercept = () => {};
  concurrency = 1;
  variables = {};

  static async create(t, server, client, name) {
    const fixture = Object.assign(new Fixture(), { t, server, client, name });
    await server.request('/topic', { name, partitions: 1 });
    fixture.proxy = await startProxy(t, server.url, async (body, request) => (await fixture.intercept(String(body), request)) ?? body);
    return fixture;
  }

  async publish(values) {
    const events = values.map((value) => (Buffer.isBuffer(value) ? { value_base64: value.toString('base64') } : { value }));
    if (events.length > 0) await this.server.request('/events', { topic: this.name, events });
  }

  start(mode, handler = 'handle') {
    const command = this.client.command([mode, this.name, handler, String(this.concurrency)], this.variables);
    return new Program(this.t, command, { OTTLA_URL: this.proxy.url, ...this.variables });
  }

  startPublisher(count) {
    this.concurrency = count;
    return this.start('publish', count === 1 ? 'one' : 'many');
  }

  /** Answers the next requests as gateways do while the server is away, each in another way. Resolves after the last. */
  async failAtGateway() {
    const errors = [
      new Response('404 page not found', { status: 404 }),
      new Response('<h1>Error</h1>', { status: 500, headers: { 'Content-Type': 'text/html' } }),
      new Response('{"title":"Unavailable"}', { status: 503, headers: { 'Content-Type': 'application/problem+json' } }),
      new Response('<h1>Web server is down</h1>', { status: 521, headers: { 'Content-Type': 'text/html' } }),
    ];
    this.intercept = () => errors.shift();
    await until(() => errors.length === 0);
  }

  /** Accepts all further requests, and never answers them. Resolves when the first has arrived. */
  stopResponding() {
    return new Promise((resolve) => (this.intercept = () => new Promise(() => resolve())));
  }

  async createQueue(values, settings) {
    await this.server.request('/queue', { name: this.name, topics: [this.name], max_deliveries: 2, retry_backoff_ms: 0, ...settings });
    await this.publish(values);
  }

  async startWorker(values, settings) {
    await this.createQueue(values, settings);
    return this.start('work');
  }

  queue(path = '', body) {
    return this.server.request(`/queue/${this.name}${path}`, body);
  }

  alterQueue(changes) {
    return this.server.request(`/queue/${this.name}`, changes, 'PATCH');
  }

  awaitCounts(expected) {
    return until(async () => {
      const queue = await this.queue();
      for (const [name, count] of Object.entries(expected)) assert.equal(queue[name], count, name);
      return true;
    });
  }

  /** Asserts that exactly these offsets are available for their first delivery. */
  async assertUntried(...offsets) {
    const { events } = await this.queue('/take', { max_events: 10 });
    assert.deepEqual(events.map((event) => [event.offset, event.delivery]).sort(), offsets.map((offset) => [offset, 1]));
  }

  async committed() {
    const { partitions } = await this.server.request(`/offset?group=${this.name}&topic=${this.name}`);
    return partitions[0]?.committed ?? 0;
  }
}

/** Publishes quick jobs until the worker has asked for several at once. Returns how many it has accepted. */
async function runUntilTakingAhead(fixture) {
  let count = 0;
  while (!fixture.proxy.requests.some((request) => request.includes('max_events'))) {
    await fixture.publish(Array(50).fill('ok'));
    await fixture.awaitCounts({ accepted: (count += 50) });
  }
  return count;
}

/** Checks that the action fails both attempts of its event, and no other event. Returns the worker's log. */
async function failOneEvent(fixture, action, settings) {
  const worker = await fixture.startWorker([action, 'ok'], settings);
  await fixture.awaitCounts({ dead: 1, accepted: 1 });
  await worker.stop();

  assert.equal(await worker.exitCode, 0);
  assert.deepEqual(worker.calls.sort(), ['0 1', '0 2', '1 1']);
  assert.match(worker.log, new RegExp(`topic=${fixture.name} partition=0 offset=0 delivery=2`));
  return worker.log;
}

/** Takes the event from a running handler just before a renewal arrives, and accepts it before or after that renewal. */
async function loseLease(fixture, { acceptFirst }) {
  let lease;
  fixture.intercept = async (body) => {
    const { renew } = JSON.parse(body);
    if (!renew) return;
    fixture.intercept = () => {};
    ({ lease } = await fixture.queue('/take', { release: renew, wait_ms: 10_000 }));
    if (acceptFirst) await fixture.queue('/ack', { accept: lease });
  };
  const worker = await fixture.startWorker(['wait-for-lost-lease'], { lease_ms: 3000, max_deliveries: 5 });
  await until(() => lease && worker.output.includes('notified') && /Lease lost.*offset=0/.test(worker.log));

  await fixture.queue('/ack', { accept: lease });
  await fixture.publish(['ok']);
  await fixture.awaitCounts({ accepted: 2, dead: 0 });
}

/** Drops the worker's renewals and accepts until its idle loop has found the lease expired. The handler finishes meanwhile. */
async function finishInOutage(fixture, action, settings) {
  fixture.concurrency = 2;
  fixture.intercept = (body) => assert.doesNotMatch(body, /"renew"|"accept"/);
  const worker = await fixture.startWorker([action], { lease_ms: 1000, ...settings });
  await until(async () => (await fixture.queue()).recent_failures.length > 0);
  await until(() => worker.log.match(/Lease renewal failed/g).length >= 4);
  worker.finishHandler();
  fixture.intercept = () => {};

  await fixture.awaitCounts({ accepted: 1, dead: 0 });
  assert.deepEqual(worker.calls, ['0 1']);
  assert.doesNotMatch(worker.log, /Lease lost/);
}

const awaitCallsOrExit = (program, count) => until(() => program.child.exitCode !== null || program.calls.length >= count);

/** Returns a fixture on a server with a bucket, and a function that rewinds that server to the moment after `setUp`. */
async function prepareRewind({ t, client, name, startServerWithBucket }, setUp = () => {}) {
  const server = await startServerWithBucket();
  const fixture = await Fixture.create(t, server, client, name);
  await setUp(fixture);
  const { time } = await server.request('/cluster/main/backup', {});
  async function rewind() {
    const { id } = await server.request('/restore', { cluster: 'main', rewind: true, force: true, at: time });
    await until(async () => (await server.request(`/restore/${id}`)).state === 'succeeded');
  }
  return { fixture, rewind };
}

async function forceStop(fixture, action) {
  const actions = Array(fixture.concurrency).fill(action);
  const worker = await fixture.startWorker(actions, { max_deliveries: 1 });
  await worker.awaitCalls(actions.length);
  await worker.stop();
  await worker.stop();

  assert.notEqual(await worker.exitCode, 0);
  await fixture.assertUntried(...actions.keys());
}

async function readThroughGatewayErrors(fixture, mode) {
  await fixture.publish(['ok']);
  const failures = fixture.failAtGateway();
  const program = fixture.start(mode);
  await Promise.all([failures, program.awaitCalls(1)]);

  assert.match(program.log, /404/);
  return program;
}

/** Stops a program whose handler has finished, but whose acknowledgement or commit gets no response. */
async function stopWithoutResponses(fixture, program) {
  await program.awaitCalls(1);
  const firstRequest = fixture.stopResponding();
  program.finishHandler();
  await firstRequest;
  const stoppedAtMs = performance.now();
  program.child.kill('SIGTERM');

  await program.exitCode;
  assert.ok(performance.now() - stoppedAtMs < 10_000, `The stop took ${performance.now() - stoppedAtMs} ms.`);
}

/** Joins the fixture's group without a library. Returns a function that polls once, and returns the page. */
async function joinGroup({ server, name }) {
  const { consumer_id } = await server.request('/consumer', { topics: [name], group: name, auto_commit: false });
  return () => server.request(`/events?consumer_id=${consumer_id}&wait_ms=200`);
}

async function assertRejectsHandlers(fixture, mode) {
  for (const handler of fixture.client.unusableHandlers) {
    const program = fixture.start(mode, handler);
    assert.equal(await program.exitCode, 1);
    assert.match(program.log, /The handler returned|Cannot run program/);
  }
}

async function readUnusualValues(fixture, mode) {
  await fixture.publish(unusualValues);
  const program = fixture.start(mode);
  await program.awaitCalls(unusualValues.length);
  assert.deepEqual(program.calls, unusualValues.map((_, offset) => `${offset} 1`));
  return program;
}

const cases = {
  async accept(fixture) {
    const worker = await fixture.startWorker(['wait'], { lease_ms: 3000 });
    await worker.awaitCalls(1);
    assert.deepEqual((await fixture.queue('/take', { wait_ms: 4000 })).events, []);
    assert.equal((await fixture.queue()).accepted, 0);

    worker.finishHandler();
    await fixture.awaitCounts({ accepted: 1 });
    assert.equal(worker.log, '');
  },

  async failure(fixture) {
    assert.match(await failOneEvent(fixture, 'fail'), fixture.client.failureLog);
  },

  'unusual-failure': (fixture) => failOneEvent(fixture, 'fail-unusually'),

  async reject(fixture) {
    const worker = await fixture.startWorker(['reject', 'ok']);
    await fixture.awaitCounts({ dead: 1, accepted: 1 });

    const [deadLetter] = (await fixture.queue('/jobs?state=dead')).events;
    assert.equal(deadLetter.delivery, 1);
    assert.match(deadLetter.last_error, /🫖$|^exit code 65$/);
    await until(() => worker.log.includes('offset=0'));
  },

  'retry-delay': (fixture) => failOneEvent(fixture, 'retry-soon', { retry_backoff_ms: 3_600_000 }),

  async 'invalid-retry-delay'(fixture) {
    assert.match(await failOneEvent(fixture, 'retry-in-40-days', { lease_ms: 600_000 }), /Retry delay rejected.*delay_ms/);
  },

  async postpone(fixture) {
    const worker = await fixture.startWorker(['postpone'], { max_deliveries: 1 });
    await fixture.awaitCounts({ scheduled: 1, dead: 0 });
    await fixture.queue('/reschedule', { topic: fixture.name, partition: 0, offset: 0, delay_ms: 0 });
    await worker.awaitCalls(2);

    assert.deepEqual(worker.calls, ['0 1', '0 1']);
    assert.doesNotMatch(worker.log, /failed/);
  },

  async hold(fixture) {
    fixture.variables = { HOLD: '1', STOP_WHEN_IDLE: '1' };
    const worker = await fixture.startWorker(['hold', 'ok'], { max_deliveries: 1 });
    await fixture.awaitCounts({ status: 'throttled', throttled_by: 'hold', scheduled: 1, ready: 1, dead: 0 });
    assert.deepEqual(worker.calls, ['0 1']);

    await fixture.alterQueue({ paused: false });

    await fixture.awaitCounts({ accepted: 1 });
  },

  async 'time-limit'(fixture) {
    const worker = await fixture.startWorker(['wait'], { time_limit_ms: 2000, max_deliveries: 1 });
    await fixture.awaitCounts({ dead: 1 });
    assert.match((await fixture.queue('/jobs?state=dead')).events[0].last_error, /time limit/);
    // A renewal can learn of the limit just before the worker's own timer.
    await until(() => /(Time limit exceeded|Lease lost).*offset=0/.test(worker.log));

    await fixture.publish(['ok']);
    await worker.awaitCalls(2);
    assert.deepEqual(worker.calls, ['0 1', '1 1']);
  },

  async 'added-time-limit'(fixture) {
    fixture.concurrency = 2;
    const worker = await fixture.startWorker(['wait', 'wait', 'ok'], { lease_ms: 3000, max_deliveries: 1 });
    await worker.awaitCalls(2);
    await fixture.alterQueue({ time_limit_ms: 3000 });

    await worker.awaitCalls(3);
  },

  async 'raised-time-limit'(fixture) {
    const worker = await fixture.startWorker(['wait'], { lease_ms: 3000, time_limit_ms: 6000 });
    await worker.awaitCalls(1);
    await fixture.alterQueue({ time_limit_ms: 600_000 });
    assert.deepEqual((await fixture.queue('/take', { wait_ms: 7000 })).events, []);
    worker.finishHandler();

    await fixture.awaitCounts({ accepted: 1 });
    assert.deepEqual(worker.calls, ['0 1']);
  },

  async concurrency(fixture) {
    fixture.concurrency = 3;
    const worker = await fixture.startWorker(['wait', 'wait', 'wait', 'wait']);
    await worker.awaitCalls(3);
    await worker.stop();
    worker.finishHandler();

    assert.equal(await worker.exitCode, 0);
    assert.equal((await fixture.queue()).accepted, 3);
    await fixture.assertUntried(3);
  },

  async 'take-ahead'(fixture) {
    await fixture.createQueue([], { max_deliveries: 3, lease_ms: 600_000 });
    const worker = fixture.start('work');
    const accepted = await runUntilTakingAhead(fixture);
    await fixture.publish([...Array(20).fill('ok'), 'wait', ...Array(20).fill('ok')]);

    await fixture.awaitCounts({ accepted: accepted + 20, in_flight: 1, ready: 20 });
    worker.finishHandler();
    await fixture.awaitCounts({ accepted: accepted + 41 });
    assert.deepEqual(worker.calls, Array.from({ length: accepted + 41 }, (_, offset) => `${offset} 1`));
  },

  async 'stop-while-ahead'(fixture) {
    await fixture.createQueue([], { max_deliveries: 3, lease_ms: 600_000 });
    const worker = fixture.start('work');
    await runUntilTakingAhead(fixture);
    fixture.intercept = async (body) => {
      if (!body.includes('max_events')) return;
      fixture.intercept = () => {};
      await worker.stop();
    };
    while (!worker.log.includes('stopping')) await fixture.publish(Array(100).fill('ok'));

    assert.equal(await worker.exitCode, 0);
    await fixture.awaitCounts({ accepted: worker.calls.length, in_flight: 0, retrying: 0 });
  },

  async 'no-take-ahead'(fixture) {
    await fixture.startWorker(Array(100).fill('ok'), { max_deliveries: 2 });
    await fixture.awaitCounts({ accepted: 100 });
    await fixture.alterQueue({ max_deliveries: 3, max_in_flight: 100 });
    await fixture.publish(Array(100).fill('ok'));
    await fixture.awaitCounts({ accepted: 200 });

    assert.doesNotMatch(fixture.proxy.requests.join(), /max_events/);
  },

  async 'shared-request'(fixture) {
    fixture.concurrency = 8;
    let dropped = false;
    fixture.proxy.dropResponse(/"concurrent": ?true/).then(() => (dropped = true));
    const worker = await fixture.startWorker([], { max_deliveries: 5, lease_ms: 600_000 });
    let count = 0;
    while (!dropped) {
      await fixture.publish(Array(100).fill('ok'));
      await fixture.awaitCounts({ accepted: (count += 100) });
    }
    await worker.stop();
    assert.equal(await worker.exitCode, 0);
    assert.deepEqual(worker.calls.map((call) => parseInt(call)).sort((a, b) => a - b), [...Array(count).keys()]);
    assert.doesNotMatch(worker.log, /Lease lost/);
  },

  async transaction(fixture) {
    const trace = { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`, tracestate: 'a=b' };
    const renewals = () => fixture.proxy.requests.filter((request) => request.includes('"renew"')).length;
    await fixture.server.request('/topic', { name: `${fixture.name}-results` });
    // Hold the response until a renewal has found the lease ended, and the worker has sent another one.
    const dropped = fixture.proxy.dropResponse(/^POST \/transaction/, () => {
      const before = renewals();
      return until(() => renewals() >= before + 2);
    });
    const worker = await fixture.startWorker([], { lease_ms: 3000 });
    await fixture.server.request('/events', { topic: fixture.name, value: 'accept-with', headers: trace });
    await dropped;
    await fixture.publish(['ok']);
    await fixture.awaitCounts({ accepted: 2 });

    const results = await fixture.server.events(`${fixture.name}-results`);
    assert.deepEqual(results.map(({ value, headers }) => [value, headers]), [['result', trace]]);
    assert.doesNotMatch(worker.log, /Lease lost|Handler failed/);
  },

  async 'unusual-values'(fixture) {
    await fixture.startWorker(unusualValues);
    await fixture.awaitCounts({ accepted: unusualValues.length });
  },

  async 'returned-future'(fixture) {
    assert.match(await failOneEvent(fixture, 'fail-in-future'), fixture.client.failureLog);
  },

  async 'unusable-handler'(fixture) {
    await fixture.createQueue(['ok']);
    await assertRejectsHandlers(fixture, 'work');
    await fixture.assertUntried(0);
  },

  'lost-lease': (fixture) => loseLease(fixture, { acceptFirst: false }),

  'finished-elsewhere': (fixture) => loseLease(fixture, { acceptFirst: true }),

  async 'late-reject'(fixture) {
    fixture.intercept = async (body) => {
      const { reject } = JSON.parse(body);
      if (!reject) return;
      fixture.intercept = () => {};
      const { lease } = await fixture.queue('/take', { release: reject, wait_ms: 10_000 });
      await fixture.queue('/ack', { accept: lease });
      throw new Error('The first acknowledgement does not arrive.');
    };
    const worker = await fixture.startWorker(['reject']);

    await until(() => /Lease lost.*offset=0/.test(worker.log));
    await fixture.awaitCounts({ accepted: 1, dead: 0 });
  },

  outage: (fixture) => finishInOutage(fixture, 'wait'),

  'outage-on-last-attempt': (fixture) => finishInOutage(fixture, 'wait', { max_deliveries: 1 }),

  async 'outage-before-transaction'(fixture) {
    await fixture.server.request('/topic', { name: `${fixture.name}-results` });
    await finishInOutage(fixture, 'accept-with');
    assert.equal((await fixture.server.events(`${fixture.name}-results`)).length, 1);
  },

  async 'server-restart'(fixture) {
    fixture.concurrency = 2;
    const worker = await fixture.startWorker(['wait'], { lease_ms: 1000 });
    await worker.awaitCalls(1);
    await fixture.server.kill();
    await until(() => worker.log.match(/Lease renewal failed/g).length >= 4);
    worker.finishHandler();
    await fixture.server.start();

    await fixture.awaitCounts({ accepted: 1 });
    assert.deepEqual(worker.calls, ['0 1']);
  },

  async crash(fixture) {
    fixture.concurrency = 8;
    await fixture.createQueue(Array(8).fill('wait'), { lease_ms: 2000, max_deliveries: 3 });
    // The first two workers are killed while they run all events. The third gets only one of them.
    for (let crashes = 0; crashes < 2; crashes++) {
      const worker = fixture.start('work');
      await worker.awaitCalls(8);
      worker.signalGroup('SIGKILL');
    }
    const last = fixture.start('work');
    await last.awaitCalls(1);
    await fixture.awaitCounts({ in_flight: 1, retrying: 7 });
    assert.deepEqual((await fixture.queue('/take', {})).events, []);
    last.signalGroup('SIGKILL');
    fixture.start('work').finishHandler();

    await fixture.awaitCounts({ dead: 1, accepted: 7 });
  },

  async 'unanswered-renewal'(fixture) {
    fixture.intercept = async (body) => {
      if (!body.includes('"renew"')) return;
      fixture.intercept = () => {};
      await new Promise(() => {});
    };
    const worker = await fixture.startWorker(['wait'], { lease_ms: 6000 });
    await worker.awaitCalls(1);
    assert.deepEqual((await fixture.queue('/take', { wait_ms: 8000 })).events, []);

    worker.finishHandler();
    await fixture.awaitCounts({ accepted: 1 });
    assert.deepEqual(worker.calls, ['0 1']);
  },

  async 'stop-while-idle'(fixture) {
    fixture.intercept = async () => {
      fixture.intercept = () => {};
      await worker.stop();
      await fixture.publish(['ok']);
    };
    const worker = await fixture.startWorker([]);

    assert.equal(await worker.exitCode, 0);
    assert.deepEqual(worker.calls, []);
    await fixture.assertUntried(0);
  },

  async 'stop-ends-polls'(fixture) {
    const isTake = (request) => request.includes('"wait_ms"');
    // The poll would outlast the stop's deadline, and get the event.
    fixture.intercept = (body) => (isTake(body) ? JSON.stringify({ ...JSON.parse(body), wait_ms: 60_000 }) : undefined);
    const worker = await fixture.startWorker([]);
    await until(() => fixture.proxy.requests.some(isTake));
    await worker.stop();

    assert.equal(await worker.exitCode, 0);
    assert.ok(fixture.proxy.requests.some((request) => request.includes('"end_polls"')));
    await fixture.publish(['ok']);
    await fixture.assertUntried(0);
  },

  async 'lost-poll'(fixture) {
    const dropped = fixture.proxy.dropResponse(/"first_attempt": ?true/);
    const worker = await fixture.startWorker(['ok'], { lease_ms: 600_000 });
    await dropped;

    await fixture.awaitCounts({ accepted: 1 });
    await worker.awaitCalls(1);
    assert.deepEqual(worker.calls, ['0 1']);
  },

  async 'stop-while-running'(fixture) {
    const worker = await fixture.startWorker(['wait', 'ok']);
    await worker.awaitCalls(1);
    await worker.stop();
    fixture.intercept = (body) => {
      if (!body.includes('"accept"')) return;
      fixture.intercept = () => {};
      throw new Error('The first acknowledgement does not arrive.');
    };
    worker.finishHandler();

    assert.equal(await worker.exitCode, 0);
    assert.equal((await fixture.queue()).accepted, 1);
    await fixture.assertUntried(1);
  },

  async 'failure-after-stop'(fixture) {
    const worker = await fixture.startWorker(['fail-after-stop'], { max_deliveries: 1 });
    await worker.awaitCalls(1);
    worker.signalGroup('SIGTERM');

    await worker.exitCode;
    await fixture.assertUntried(0);
  },

  'forced-stop': (fixture) => forceStop(fixture, 'wait'),

  'concurrent-forced-stop'(fixture) {
    fixture.concurrency = 2;
    return forceStop(fixture, 'wait');
  },

  'caught-interrupt': (fixture) => forceStop(fixture, 'return-on-interrupt'),

  async 'closed-output'(fixture) {
    const worker = await fixture.startWorker(['ok', 'ok'], { max_deliveries: 1 });
    worker.child.stdout.destroy();

    assert.equal(await worker.exitCode, 1);
    await fixture.assertUntried(0, 1);
  },

  async 'max-jobs'(fixture) {
    Object.assign(fixture, { concurrency: 4, variables: { MAX_JOBS: '6' } });
    const worker = await fixture.startWorker(['fail', 'ok'], { retry_backoff_ms: 3_600_000 });
    await fixture.awaitCounts({ accepted: 1, retrying: 1 });
    await fixture.publish(Array(6).fill('ok'));

    assert.equal(await worker.exitCode, 0);
    assert.equal(worker.calls.length, 6);
    assert.equal((await fixture.queue()).accepted, 5);
    assert.doesNotMatch(fixture.proxy.requests.join(), /"postpone"/);
    await fixture.assertUntried(6, 7);
  },

  async 'stop-when-idle'(fixture) {
    // The idle queue ends the worker before the limit does.
    Object.assign(fixture, { concurrency: 3, variables: { STOP_WHEN_IDLE: '1', MAX_JOBS: '100' } });
    const worker = await fixture.startWorker(['postpone', 'fail', ...Array(10).fill('ok')]);

    assert.equal(await worker.exitCode, 0);
    const { accepted, dead, scheduled, in_flight } = await fixture.queue();
    assert.deepEqual({ accepted, dead, scheduled, in_flight }, { accepted: 10, dead: 1, scheduled: 1, in_flight: 0 });
  },

  async 'idle-while-running'(fixture) {
    Object.assign(fixture, { concurrency: 3, variables: { STOP_WHEN_IDLE: '1' } });
    await fixture.createQueue([], { order: 'key' });
    await fixture.server.request('/events', { topic: fixture.name, events: ['wait', 'ok'].map((value) => ({ key: 'a', value })) });
    const worker = fixture.start('work');
    await until(() => fixture.proxy.requests.filter((request) => request.includes('/take')).length >= 6);
    await fixture.publish(['ok']);
    await fixture.awaitCounts({ accepted: 1 });
    worker.finishHandler();

    assert.equal(await worker.exitCode, 0);
    assert.deepEqual(worker.calls, ['0 1', '2 1', '1 1']);
    assert.equal((await fixture.queue()).accepted, 3);
  },

  async 'unconfirmed-idle'(fixture) {
    fixture.variables = { STOP_WHEN_IDLE: '1' };
    const responses = [
      Response.json({ lost: [], lease_ms: 30_000, idle: false, events: [] }),
      Response.json({ code: 'no_leader', detail: 'An election is in progress.', retriable: true }, { status: 503 }),
    ];
    fixture.intercept = () => responses.shift();
    const worker = await fixture.startWorker(['ok']);

    assert.equal(await worker.exitCode, 0);
    assert.equal((await fixture.queue()).accepted, 1);
  },

  async 'missing-queue'(fixture) {
    const worker = fixture.start('work');
    assert.notEqual(await worker.exitCode, 0);
    assert.match(worker.log, /does not exist/);
  },

  async 'failed-take'(fixture) {
    fixture.intercept = (body) => (body.includes('"accept"') && body.includes('"wait_ms"') ? '{"wait_ms":"invalid"}' : body);
    const worker = await fixture.startWorker(['ok']);

    assert.notEqual(await worker.exitCode, 0);
    assert.equal((await fixture.queue()).accepted, 1);
  },

  async 'consume-values'(fixture) {
    const consumer = await readUnusualValues(fixture, 'consume');
    consumer.child.kill('SIGTERM');

    await consumer.exitCode;
    assert.equal(await fixture.committed(), unusualValues.length);
  },

  async 'consume-failure'(fixture) {
    await fixture.publish(['ok']);
    const consumer = fixture.start('consume');
    await consumer.awaitCalls(1);
    if (fixture.client.consumesToOutput) consumer.child.stdout.destroy();
    await fixture.publish(['fail', 'ok']);

    await consumer.exitCode;
    assert.equal(await fixture.committed(), 1);
    if (!fixture.client.consumesToOutput) assert.match(consumer.log, fixture.client.failureLog);
  },

  async 'consume-report'(fixture) {
    await fixture.publish(['ok', 'reject', 'ok']);
    for (let start = 0; start < 2; start++) await fixture.start('consume').exitCode;

    const { members, partitions: [{ committed, failure }] } = await fixture.server.request(`/group/${fixture.name}`);
    assert.deepEqual([members, committed, failure.offset, failure.count, [...failure.error].length], [[], 1, 1, 2, 200]);
    assert.match(failure.error, /Rejected: \?🫖/u);
  },

  async 'consume-crash'(fixture) {
    await fixture.publish([fixture.client.consumesToOutput ? 'x'.repeat(900_000) : 'wait']);
    const consumer = fixture.start('consume');
    await once(consumer.child.stdout, 'data');
    consumer.signalGroup('SIGKILL');

    await consumer.exitCode;
    assert.equal(await fixture.committed(), 0);
  },

  async 'consume-future'(fixture) {
    await fixture.publish(['ok', 'fail-in-future', 'ok']);
    const consumer = fixture.start('consume');

    assert.equal(await consumer.exitCode, 1);
    assert.deepEqual(consumer.calls, ['0 1', '1 1']);
    assert.equal(await fixture.committed(), 1);
  },

  async 'consume-unusable-handler'(fixture) {
    await fixture.publish(['ok']);
    await assertRejectsHandlers(fixture, 'consume');
    await fixture.start('consume').awaitCalls(1);
  },

  'read-values': (fixture) => readUnusualValues(fixture, 'read'),

  async 'gateway-error'(fixture) {
    await fixture.createQueue(['wait']);
    const worker = await readThroughGatewayErrors(fixture, 'work');
    const failures = fixture.failAtGateway();
    worker.finishHandler();

    await failures;
    await fixture.awaitCounts({ accepted: 2 });
    assert.deepEqual(worker.calls, ['0 1', '1 1']);
  },

  async 'consume-gateway-error'(fixture) {
    const consumer = await readThroughGatewayErrors(fixture, 'consume');
    const failures = fixture.failAtGateway();
    await fixture.publish(['ok']);

    await failures;
    await until(async () => (await fixture.committed()) === 2);
    assert.deepEqual(consumer.calls, ['0 1', '1 1']);
  },

  'read-gateway-error': (fixture) => readThroughGatewayErrors(fixture, 'read'),

  async 'expiring-token'({ t, client, name, startSecuredServer }) {
    const fixture = await Fixture.create(t, await startSecuredServer(), client, name);
    const issueToken = async () => writeFileSync(`${name}.token`, (await fixture.server.request('/token', { name, role: 'operator' })).token);
    fixture.variables = { TOKEN_PATH: `${name}.token`, OTTLA_ACCESS_TOKEN_FILE: `${name}.token` };
    await issueToken();
    const worker = await fixture.startWorker(['wait', 'ok']);
    await worker.awaitCalls(1);

    await fixture.server.request(`/token/${name}`, undefined, 'DELETE');
    worker.finishHandler();
    await until(() => /token/i.test(worker.log));
    await issueToken();

    await fixture.awaitCounts({ accepted: 2 });
    assert.deepEqual(worker.calls, ['0 1', '1 1']);
  },

  'stop-unresponsive': async (fixture) => stopWithoutResponses(fixture, await fixture.startWorker(['wait'])),

  async 'consume-stop-unresponsive'(fixture) {
    await fixture.publish(['wait']);
    await stopWithoutResponses(fixture, fixture.start('consume'));
  },

  async 'lost-partition'(fixture) {
    fixture.variables = { SESSION_TIMEOUT_MS: '3000' };
    await fixture.publish(['wait', 'ok', 'ok']);
    const consumer = fixture.start('consume');
    await consumer.awaitCalls(1);
    fixture.intercept = () => assert.fail('cut off');
    const poll = await joinGroup(fixture);
    await until(async () => (await poll()).events.length === 3);

    const pollsBefore = fixture.proxy.requests.length;
    fixture.intercept = () => {};
    consumer.finishHandler();

    await until(() => fixture.proxy.requests.slice(pollsBefore).some((request) => request.startsWith('GET /events')));
    assert.deepEqual(consumer.calls, ['0 1']);
  },

  async 'revoked-partition'(fixture) {
    const { server, name } = fixture;
    const events = [0, 1].flatMap((partition) => Array(240).fill({ partition, value: 'slow' }));
    fixture.variables = { SESSION_TIMEOUT_MS: '9000' };
    await server.request(`/topic/${name}`, { partitions: 2 }, 'PATCH');
    await server.request('/events', { topic: name, events });
    const consumer = fixture.start('consume');
    await consumer.awaitCalls(1);

    const poll = await joinGroup(fixture);
    await until(async () => (await poll()).assignment.length === 1);

    assert.ok(consumer.calls.length < 240, 'The consumer kept the partition until the end of its page.');
    const callsBefore = consumer.calls.length;
    await consumer.awaitCalls(callsBefore + 2);
    consumer.child.kill('SIGTERM');
    await consumer.exitCode;
    const { partitions } = await server.request(`/offset?group=${name}&topic=${name}`);
    assert.equal(partitions.reduce((sum, { committed }) => sum + (committed ?? 0), 0), consumer.calls.length);
  },

  async 'periodic-commit'(fixture) {
    await fixture.publish(Array(400).fill('slow'));
    const consumer = fixture.start('consume');
    await until(async () => (await fixture.committed()) > 0);

    const committed = await fixture.committed();
    assert.ok(committed < 400, 'The consumer committed only at the end of its page.');
    await consumer.awaitCalls(committed);
    assert.ok(consumer.calls.length < 400);
  },

  async 'recreated-topic'(fixture) {
    const { server, name, client } = fixture;
    await fixture.publish(client.consumesToOutput ? Array(200).fill('x'.repeat(2000)) : ['wait', ...Array(28).fill('slow')]);
    const consumer = fixture.start('consume');
    if (client.consumesToOutput) consumer.child.stdout.pause();
    await until(async () => consumer.calls.length > 0 || (await fixture.committed()) > 0);

    await server.request(`/topic/${name}?force=true`, undefined, 'DELETE');
    await server.request('/topic', { name, partitions: 1 });
    await fixture.publish(Array(250).fill('ok'));
    // A heartbeat assigns the new partition to the consumer, so that it could commit there.
    const { members } = await server.request(`/group/${name}`);
    await server.request(`/consumer/${members[0].consumer_id}/heartbeat`, {});
    consumer.finishHandler();
    consumer.child.stdout.resume();

    await until(() => consumer.calls.includes('249 1'));
    assert.deepEqual(consumer.calls.slice(-250), Array.from({ length: 250 }, (_, offset) => `${offset} 1`));
  },

  async 'work-rewind'(shared) {
    const { fixture, rewind } = await prepareRewind(shared, (fresh) => fresh.createQueue([]));
    const worker = fixture.start('work');
    await fixture.publish(['lost']);
    await fixture.awaitCounts({ accepted: 1 });

    await rewind();
    await fixture.publish(['new', 'new']);

    await awaitCallsOrExit(worker, 3);
    assert.deepEqual(worker.calls, ['0 1', '0 1', '1 1'], worker.log);
  },

  async 'consume-rewind'(shared) {
    const { fixture, rewind } = await prepareRewind(shared);
    const consumer = fixture.start('consume');
    await fixture.publish(['lost']);
    await consumer.awaitCalls(1);

    await rewind();
    await fixture.publish(['new', 'new']);

    await awaitCallsOrExit(consumer, 3);
    assert.deepEqual(consumer.calls, ['0 1', '0 1', '1 1'], consumer.log);
    await until(async () => (await fixture.committed()) === 2);
  },

  async 'read-rewind'(shared) {
    const { fixture, rewind } = await prepareRewind(shared);
    const reader = fixture.start('read');
    await fixture.publish(['lost', 'lost']);
    await reader.awaitCalls(2);

    await rewind();
    await fixture.publish(['new']);

    await awaitCallsOrExit(reader, 3);
    assert.deepEqual(reader.calls, ['0 1', '1 1', '0 1'], reader.log);
  },

  async 'publish-rewind'(shared) {
    const { fixture, rewind } = await prepareRewind(shared);
    let rewound;
    // The first events are discarded, and with them all that the server knew of their producer.
    fixture.intercept = async () => {
      if (rewound || (await fixture.server.events(fixture.name)).length > 0) await (rewound ??= rewind());
    };
    const publisher = fixture.startPublisher(1000);

    await publisher.exitCode;
    assert.ok(rewound);
    assert.match(publisher.output, /^stored$/m, publisher.log);
    assert.notEqual((await fixture.server.request(`/events?topic=${fixture.name}&partition=0&max_events=1`)).events.length, 0);
  },

  async 'slow-output'(fixture) {
    const { server, name } = fixture;
    const events = [0, 1].flatMap((partition) => Array(200).fill({ partition, value: 'x'.repeat(2000) }));
    const committed = async () => {
      const { partitions } = await server.request(`/offset?group=${name}&topic=${name}`);
      return partitions.reduce((sum, partition) => sum + (partition.committed ?? 0), 0);
    };
    await server.request(`/topic/${name}`, { partitions: 2 }, 'PATCH');
    await server.request('/events', { topic: name, events });
    const consumer = fixture.start('consume');
    consumer.child.stdout.pause();
    await until(async () => (await committed()) > 0);
    assert.ok((await committed()) < 400);

    const poll = await joinGroup(fixture);
    const heartbeats = () => fixture.proxy.requests.filter((request) => request.includes('/heartbeat')).length;
    const heartbeatsBefore = heartbeats();
    await until(() => heartbeats() >= heartbeatsBefore + 2);
    consumer.child.stdout.resume();
    await until(async () => (await poll()).assignment.length === 1);
    consumer.child.kill('SIGTERM');
    await consumer.exitCode;

    assert.ok(consumer.calls.length < 400, 'The consumer finished its page.');
    assert.equal(await committed(), consumer.calls.length);
  },

  async 'publish-deadline'(fixture) {
    fixture.variables = { TIMEOUT_MS: '3000' };
    const firstRequest = fixture.stopResponding();
    const publisher = fixture.startPublisher(1);
    await firstRequest;
    const sentAtMs = performance.now();

    await publisher.exitCode;
    assert.match(publisher.output, /^failed (no_response|delivery_timeout)$/m);
    assert.ok(performance.now() - sentAtMs < 20_000, 'The publish waited for the timeout of its request.');

    fixture.variables = { TIMEOUT_MS: '20000', OTTLA_URL: `${fixture.proxy.url},${fixture.server.url}` };
    const withSecondUrl = fixture.startPublisher(1);
    await withSecondUrl.exitCode;
    assert.match(withSecondUrl.output, /^stored$/m);
  },

  async 'publish-cancel'(fixture) {
    const firstRequest = fixture.stopResponding();
    const publisher = fixture.startPublisher(1);
    await firstRequest;
    fixture.intercept = () => {};
    const cancelledAtMs = performance.now();
    publisher.child.kill('SIGTERM');

    await publisher.exitCode;
    assert.ok(performance.now() - cancelledAtMs < 20_000, 'The process waited for the timeout of its request.');
    assert.deepEqual(await fixture.server.events(fixture.name), []);
  },

  async 'publish-gateway-error'(fixture) {
    const failures = fixture.failAtGateway();
    const publisher = fixture.startPublisher(100);

    await Promise.all([failures, publisher.exitCode]);
    assert.match(publisher.output, /^stored$/m);
    assert.equal((await fixture.server.events(fixture.name)).length, 100);
  },

  async 'publish-body-limit'(fixture) {
    const userAgents = new Set();
    let tooLarge = 0;
    fixture.intercept = (body, request) => {
      userAgents.add(request.headers['user-agent']);
      return body.length > 20_000 && ++tooLarge ? new Response('<h1>Too large</h1>', { status: 413 }) : undefined;
    };
    const publisher = fixture.startPublisher(500);

    await publisher.exitCode;
    assert.match(publisher.output, /^stored$/m);
    assert.equal((await fixture.server.events(fixture.name)).length, 500);
    assert.ok(tooLarge > 0 && tooLarge < 50, `${tooLarge} requests were too large.`);
    assert.match([...userAgents].join(), /^ottla-(node|python|java|cli)\/\d[\w.-]*$/);
  },
};

const rows = [...readFileSync('workers.md', 'utf8').matchAll(/^\| `([\w-]+)` \|.*\|(?: ([\w, ]+): .+)? \|$/gm)]
  .map(([, id, exempt]) => ({ id, exempt: exempt?.split(', ') ?? [] }));

test('the documented cases are the tested cases', () => {
  assert.deepEqual(rows.map((row) => row.id), Object.keys(cases));
  for (const name of rows.flatMap((row) => row.exempt)) assert.ok(name in clients, name);
});

test('the contract', async (suite) => {
  execFileSync('javac', ['-cp', 'lib/*', '-d', 'classes', 'ContractClient.java'], { stdio: 'pipe' });
  const server = await startOttla(suite);
  let secured;
  function startSecuredServer() {
    const options = ['--token-file', `tokens-${randomUUID()}.json`];
    const createToken = () => String(execFileSync('ottla', ['token', 'create', 'admin', '--role', 'admin', ...options], { stdio: 'pipe' }));
    return (secured ??= startOttla(suite, options, createToken().trim()));
  }
  let backedUp;
  function startServerWithBucket() {
    const init = (started) => started.request('/backup/init', {}).then(() => started);
    return (backedUp ??= startOttla(suite, ['--bucket', absolute(mkdtempSync('bucket-'))]).then(init));
  }
  const runs = rows.flatMap(({ id, exempt }) => Object.keys(clients).filter((name) => !exempt.includes(name)).map((name) => [id, name]));
  for (const [id, name] of runs) {
    await suite.test(`${id}: ${name}`, { timeout: 150_000 }, async (t) => {
      const fixture = await Fixture.create(t, server, clients[name], `${id}-${name}`);
      await cases[id](Object.assign(fixture, { startSecuredServer, startServerWithBucket }));
    });
  }
});
