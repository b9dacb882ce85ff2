// Tests the Node client's resources, jobs, filters, transactions and tracing against a real server. qa/checks/libraries runs this file.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { test } from 'node:test';
import { Ottla, Rejected, traceContextOf, withTraceContext } from 'ottla';
import { serve, startOttla, startProxy, until } from './harness.mjs';

const range = (length) => Array.from({ length }, (_, n) => n);
const traceOf = (n) => ({ traceparent: `00-${String(n + 1).repeat(32)}-${'f'.repeat(16)}-01`, tracestate: `n=${n}` });

async function collect(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

test('the Node client in a backend', async (suite) => {
  const server = await startOttla(suite);
  const stored = async (topic) => (await server.events(topic)).map((event) => event.value);
  const fill = (topic, values, fields) => server.request('/events', { topic, events: values.map((value) => ({ value, ...fields })) });
  let tests = 0;
  const it = (claim, body) =>
    suite.test(claim, { timeout: 180_000 }, async (t) => {
      const name = `b${tests++}`;
      const results = `${name}-results`;
      for (const topic of [name, results]) await server.request('/topic', { name: topic, partitions: 1 });
      const proxy = await startProxy(t, server.url);
      const warnings = [];
      const stop = new AbortController();
      t.after(() => stop.abort());
      const ottla = new Ottla(proxy.url, { cluster: 'main', warn: (message) => warnings.push(message) });
      await body({ t, name, results, proxy, warnings, stop, ottla });
    });

  await it('reads and erases each kind of key by the value that it was published with', async ({ ottla, name, stop }) => {
    const keys = ['a b&c=+%/🫖', Buffer.from([0, 255]), new Date(0)];
    for (const value of range(3)) {
      for (const key of [...keys, 'other']) await ottla.publish(name, { key, value });
    }
    const valuesOf = (events) => events.map(({ value }) => value);

    for (const key of keys) {
      const first = await ottla.read(name, { key, maxEvents: 1 });
      const rest = await ottla.read(name, { key, cursor: first.cursor });
      const backwards = await collect(ottla.stream(name, { key, order: 'newest', maxEvents: 2 }));
      const resumed = await collect(ottla.stream(name, { key, order: 'newest', cursor: backwards[0].cursor }));
      assert.deepEqual([first.events, rest.events, backwards, resumed].map(valuesOf), [[0], [1, 2], [2, 1, 0], [1, 0]]);
    }
    const { id } = await ottla.topics.erase(name, keys);
    const erasure = await ottla.topics.waitForErasure(name, id);

    assert.equal(erasure.erased_events, 9);
    assert.deepEqual(await collect(ottla.topics.erasures(name)), [erasure]);
    assert.deepEqual((await ottla.read(name)).events.map(({ key }) => key), ['other', 'other', 'other']);
    const next = ottla.stream(name, { key: keys[0], signal: stop.signal }).next();
    await ottla.publish(name, { key: keys[0], value: 'later' });
    assert.equal((await next).value.value, 'later');
  });

  await it('requests an erasure once, and needs force for unfinished jobs', async ({ ottla, name, proxy }) => {
    await ottla.queues.create(name, { topics: [name] });
    await ottla.publish(name, { key: 'k', value: 1 });
    await assert.rejects(ottla.topics.erase(name, ['k']), { code: 'data_loss_not_allowed' });
    proxy.dropResponse(/^POST .*erasures/);

    await assert.rejects(ottla.topics.erase(name, ['k'], { force: true }), { code: 'no_response' });

    assert.deepEqual((await collect(ottla.topics.erasures(name))).map(({ cancelled_jobs }) => cancelled_jobs), [1]);
  });

  await it('publishes and reads values with a schema', async ({ ottla, name, stop }) => {
    await ottla.apply(`schemas: [{subject: ${name}-value, schema: '"int"'}]`);
    await ottla.topics.alter(name, { schema_validation: 'framed' });

    await assert.rejects(ottla.publish(name, { value: 'text' }), { code: 'schema_violation', pointer: '' });
    await ottla.publish(name, { value: 21 });

    const [decoded] = (await ottla.read(name)).events;
    const [raw] = (await ottla.read(name, { raw: true })).events;
    assert.equal(decoded.value, 21);
    assert.equal(Buffer.from(raw.value_base64, 'base64').readInt32BE(1), decoded.schema_id);

    let taken;
    const handle = (job) => {
      taken = job.value_base64;
      stop.abort();
    };
    await ottla.queues.create(`${name}-raw`, { topics: [name], from: 'earliest' });
    await ottla.work(`${name}-raw`, handle, { raw: true, signal: stop.signal });
    assert.equal(taken, raw.value_base64);
  });

  await it('retries the creation of a schedule, but not a manual run', async ({ ottla, name, proxy }) => {
    const { schedules } = ottla;
    const definition = { topic: name, cron: '30 2 29 2 *', time_zone: 'Europe/Berlin', key: 'k', value: { n: 1 } };
    const dropped = proxy.dropResponse(/^POST \/schedule/);
    assert.equal((await schedules.create(name, definition)).next_times.length, 3);
    await dropped;
    await assert.rejects(schedules.create(name, { ...definition, value: 2 }), { code: 'schedule_exists' });
    assert.deepEqual((await schedules.alter(name, { paused: true })).next_times, []);

    proxy.dropResponse(/\/run/);
    await assert.rejects(schedules.runNow(name), { mayBeAppended: true });
    const event = await schedules.runNow(name);

    assert.deepEqual((await server.events(name)).map(({ value }) => value), [{ n: 1 }, { n: 1 }]);
    assert.deepEqual((await schedules.describe(name)).last_event, event);
    assert.equal((await schedules.alter(name, { paused: false })).next_times.length, 3);
    assert.deepEqual((await collect(schedules.list({ topic: name }))).map((schedule) => schedule.name), [name]);
    await schedules.delete(name);
    await assert.rejects(schedules.describe(name), { code: 'schedule_not_found' });
  });

  await it('manages each kind of resource', async ({ ottla, name, proxy }) => {
    const kinds = [
      [ottla.topics, {}, 'retention_ms', 86_400_000],
      [ottla.queues, { topics: [name], order: 'key' }, 'filter', 'key == "a"'],
      [ottla.webhooks, { topics: [name], url: 'http://127.0.0.1:9/', restricted: false }, 'paused', true],
      [ottla.incomingWebhooks, { topic: name, verification: 'github', secret: 's'.repeat(20) }, 'key_from', '/user'],
    ];
    for (const [resources, settings, field, value] of kinds) {
      const dropped = proxy.dropResponse(/^POST/);
      assert.equal((await resources.create('managed', settings, { ifNotExists: true })).name, 'managed');
      await dropped;
      await assert.rejects(resources.create('managed', settings), { status: 409 });
      assert.equal((await resources.alter('managed', { [field]: value }))[field], value);
      assert.ok((await collect(resources.list())).some((resource) => resource.name === 'managed'));
      await resources.delete('managed');
      await assert.rejects(resources.describe('managed'), { status: 404 });
      for (const invalid of ['', '..', undefined]) await assert.rejects(resources.delete(invalid), TypeError);
    }
    const manifest = 'topics: [{name: declared}]';
    for (const dryRun of [true, false]) assert.equal((await ottla.apply(manifest, { dryRun })).changes.length, 1);
    assert.equal((await ottla.apply(manifest)).unchanged, 1);
  });

  await it('lists and changes jobs', async ({ ottla, name, proxy, stop }) => {
    await ottla.queues.create(name, { topics: [name] });
    await server.request('/events', { topic: name, events: range(150).map((n) => ({ id: `a&b+${n}`, value: n, delay_ms: 3_600_000 })) });
    const jobs = await collect(ottla.jobs.list(name, { state: 'scheduled' }));
    assert.deepEqual(jobs.map((job) => job.id), range(150).map((n) => `a&b+${n}`));

    proxy.dropResponse(/cancel/);
    assert.deepEqual((await ottla.jobs.cancel(name, 'a&b+0')).jobs, [{ topic: name, partition: 0, offset: 0 }]);
    await ottla.jobs.runNow(name, jobs[7]);
    await ottla.work(name, () => {
      stop.abort();
      throw new Rejected('never');
    }, { signal: stop.signal });

    const [job] = await ottla.jobs.describe(name, 'a&b+7');
    assert.deepEqual([job.state, job.history[0].type], ['dead', 'rescheduled']);
    assert.deepEqual([(await ottla.jobs.redrive(name, [])).count, (await ottla.jobs.redrive(name, [job])).count], [0, 1]);
    await assert.rejects(ottla.jobs.cancel(name, 'absent'), { code: 'job_not_found' });

    const receipt = await ottla.publish(name, { value: 'by receipt' });
    assert.deepEqual((await ottla.jobs.describe(name, receipt)).map((found) => found.value), ['by receipt']);
    await ottla.jobs.cancel(name, receipt);
    assert.deepEqual([job.outcome, (await ottla.jobs.describe(name, receipt))[0].outcome], [undefined, 'cancelled']);
  });

  await it('selects jobs by conditions, across several requests', async ({ ottla, name, stop }) => {
    await ottla.queues.create(name, { topics: [name] });
    await server.request('/events', { topic: name, events: range(1100).map((value) => ({ key: 'late', value, delay_ms: 3_600_000 })) });
    await server.request('/events', { topic: name, events: ['timeout', 'timeout', 'invalid'].map((value) => ({ value })) });
    let failures = 0;
    await ottla.work(name, ({ value }) => {
      if (++failures === 3) stop.abort();
      throw new Rejected(value);
    }, { signal: stop.signal });

    assert.deepEqual([...(await ottla.jobs.countByError(name, { state: 'dead' }))], [['Rejected: timeout', 2], ['Rejected: invalid', 1]]);
    assert.equal((await ottla.jobs.describe(name, { key: Buffer.from('late'), filter: 'value < 2' })).length, 2);
    assert.deepEqual(await ottla.jobs.cancel(name, { key: 'late' }, { dryRun: true }), { count: 1100, skipped: 0, jobs: [] });
    assert.equal((await ottla.jobs.cancel(name, { key: 'late' })).jobs.length, 1100);
    assert.equal((await ottla.jobs.redrive(name, { error: 'timeout' })).count, 2);
    assert.equal((await ottla.jobs.discard(name, { all: true })).count, 1);
    assert.deepEqual((await ottla.jobs.describe(name, { all: true })).map((job) => job.value), ['timeout', 'timeout']);
  });

  await it('deletes a topic with unfinished jobs only by force', async ({ ottla, name }) => {
    await ottla.queues.create(name, { topics: [name] });
    await fill(name, range(2));

    await assert.rejects(ottla.topics.delete(name), { code: 'data_loss_not_allowed' });
    await ottla.topics.delete(name, { force: true });

    const { status, expired } = await ottla.queues.describe(name);
    assert.deepEqual([status, expired], ['no_topic', 2]);
  });

  await it('removes the jobs of a queue only by force', async ({ ottla, name, stop }) => {
    await ottla.queues.create(name, { topics: [name] });
    await fill(name, range(2));
    await ottla.work(name, () => {
      stop.abort();
      throw new Rejected('never');
    }, { signal: stop.signal });

    await assert.rejects(ottla.topics.alter(name, { retention_ms: 500_000 }), { code: 'data_loss_not_allowed' });
    await assert.rejects(ottla.queues.delete(name), { code: 'data_loss_not_allowed' });
    await ottla.topics.alter(name, { retention_ms: 500_000 }, { force: true });
    await ottla.queues.delete(name, { force: true });

    await assert.rejects(ottla.queues.describe(name), { code: 'queue_not_found' });
  });

  await it('resends the events that an earlier filter skipped', async ({ ottla, name }) => {
    await ottla.queues.create(name, { topics: [name], filter: 'value > 9' });
    await fill(name, [0, 1, 2, 10]);
    await until(async () => (await ottla.queues.describe(name)).ready === 1);
    await ottla.queues.alter(name, { filter: 'value > 0' });

    const skipped = { since: 0, except_filter: 'value > 9' };
    assert.equal((await ottla.jobs.resend(name, { ...skipped, filter: 'value == 2' }, { dryRun: true })).count, 1);
    assert.deepEqual(await ottla.jobs.resend(name, skipped), { count: 2, pending: 0, cancelled: 0, maybe_cancelled: 0 });
    assert.equal((await ottla.jobs.resend(name, skipped)).pending, 2);
    await assert.rejects(ottla.jobs.resend(name, { since: 0, filter: undefined }), TypeError);
  });

  await it('keeps the order of each key with concurrent handlers, while one key fails', async ({ ottla, name, stop }) => {
    await ottla.queues.create(name, { topics: [name], order: 'key', retry_backoff_ms: 3_600_000 });
    for (const key of ['bad', 'a', 'b']) await fill(name, range(10), { key });
    const seen = { a: [], b: [] };
    const working = ottla.work(name, (job) => seen[job.key].push(job.value), { concurrency: 4, signal: stop.signal });
    await until(async () => (await ottla.queues.describe(name)).accepted === 20);
    stop.abort();
    await working;

    assert.deepEqual(seen, { a: range(10), b: range(10) });
    assert.deepEqual(await ottla.jobs.clearKey(name, Buffer.from('bad')), { dead: 10, complete: true });
    await assert.rejects(ottla.work(name, () => {}, { concurrency: 0 }), RangeError);
    await assert.rejects(ottla.work(name, () => {}, stop.signal), TypeError);
  });

  await it('tests a webhook, lists its attempts and resends events', async ({ t, ottla, name }) => {
    const url = await serve(t, (request, response) => response.end('thanks'));
    await ottla.webhooks.create(name, { topics: [name], url, restricted: false });
    const attempts = () => collect(ottla.webhooks.attempts(name, { limit: 2 }));
    await fill(name, range(3));
    await until(async () => (await attempts()).length === 3);

    const resent = await ottla.webhooks.resend(name, { since: new Date(1000) });
    assert.deepEqual(resent, { count: 3, pending: 0, cancelled: 0, maybe_cancelled: 0 });
    await until(async () => (await attempts()).length === 6);
    assert.equal((await ottla.webhooks.resend(name, (await attempts())[0])).count, 1);
    assert.equal((await ottla.webhooks.test(name)).response, 'thanks');
  });

  await it('continues a resend when the queue has space again', async ({ t }) => {
    const bodies = [
      { count: 1000, pending: 0, next_cursor: 'a-1000' },
      { code: 'too_many_queues', retriable: false },
      { count: 5, pending: 0, next_cursor: null },
    ];
    const url = await serve(t, (request, response) => {
      const body = bodies.shift();
      response.writeHead(body.code ? 429 : 200, { 'Content-Type': body.code ? 'application/problem+json' : 'application/json' });
      response.end(JSON.stringify(body));
    });
    assert.equal((await new Ottla(url, { warn() {} }).webhooks.resend('hook', { since: 0 })).count, 1005);
  });

  await it('filters reads, streams and consumers', async ({ ottla, name, warnings, stop }) => {
    await fill(name, [{ n: 1 }, { n: 5 }, { n: 'five' }, { n: 6 }]);
    const filter = 'value.n > 2';
    const { cluster, events, cursor } = await ottla.read(name, { filter, maxEvents: 1 });
    assert.equal(cluster, 'main');
    assert.deepEqual(events.map((event) => event.offset), [1]);
    assert.equal((await ottla.stream(name, { filter, cursor }).next()).value.offset, 3);

    const offsets = [];
    await ottla.consume(name, { group: name, filter, signal: stop.signal }, (event) => offsets.push(event.offset) === 2 && stop.abort());
    assert.deepEqual(offsets, [1, 3]);
    assert.match(warnings.join(), /filter cannot evaluate/);
    await assert.rejects(ottla.read(name, { filter: 'key == absent' }), { code: 'invalid_filter', field: 'filter', line: 1, column: 8 });
  });

  await it('continues after the cursor of any event', async ({ ottla, name }) => {
    await ottla.topics.alter(name, { partitions: 3 });
    await fill(name, range(7));
    const { events } = await ottla.read(name);
    const sortedValues = (some) => some.map((event) => event.value).sort();

    for (const [index, { cursor }] of events.entries()) {
      assert.deepEqual(sortedValues((await ottla.read(name, { cursor })).events), sortedValues(events.slice(index + 1)));
    }
    const { value: first } = await ottla.stream(name).next();
    assert.equal((await ottla.read(name, { cursor: first.cursor })).events.length, 6);
  });

  await it('stores a Buffer as bytes', async ({ ottla, name }) => {
    const bytes = Buffer.from([0xff, 0, 0xfe]);
    await ottla.publish(name, { key: bytes, value: bytes });
    await ottla.transaction([{ topic: name, key: new Uint8Array(bytes), value: bytes }]);

    const fields = (await server.events(name)).map((event) => [event.key_base64, event.value_base64]);
    assert.deepEqual(fields, Array(2).fill(['/wD+', '/wD+']));
  });

  await it('keeps large integers exact', async ({ ottla, name, stop }) => {
    const value = { user: 1234567890123456789n, debts: [-9007199254740993n] };
    await ottla.publish(name, { value });
    await ottla.queues.create(name, { topics: [name] });

    await ottla.work(name, (job) => stop.abort(job.value), { signal: stop.signal });

    assert.deepEqual(stop.signal.reason, value);
    assert.equal((await ottla.read(name)).events[0].rawValue, '{"user":1234567890123456789,"debts":[-9007199254740993]}');
  });

  await it('streams a time range whose timestamps are out of order', async ({ ottla, name }) => {
    const nowMs = Date.now();
    for (const value of [15, 9, 20, 10, 30, 19]) await ottla.publish(name, { key: 'k', value, timestamp: nowMs + value });
    const [from, until] = [10, 20].map((ms) => new Date(nowMs + ms).toISOString());

    const events = await Array.fromAsync(ottla.stream(name, { from, until, maxEvents: 1 }));

    assert.deepEqual(events.map((event) => event.value), [15, 10, 19]);
  });

  await it('preserves the text of values', async ({ ottla, name, stop }) => {
    const texts = ['1970670598291982291', '{"value": [ 1.10, {"events":[]} ]}', '"\\\\"', '"\\",]}:🫖"', '[]', '"null"'];
    for (const value_text of [...texts, '{', undefined]) await ottla.publish(name, { key: 'value', value_text, headers: { value: '"' } });
    assert.deepEqual((await ottla.read(name)).events.map((event) => event.rawValue), [...texts, undefined, undefined]);

    await ottla.queues.create(name, { topics: [name] });
    await ottla.work(name, (job) => stop.abort(job.rawValue), { signal: stop.signal });
    assert.equal(stop.signal.reason, texts[0]);
  });

  await it('commits a transaction once, or not at all', async ({ ottla, name, results, proxy }) => {
    const events = [{ topic: name, value: 1 }, { topic: results, value: 2 }];
    proxy.dropResponse(/^POST/);
    assert.deepEqual(await ottla.transaction(events), { repeated: true });
    for (const n of [0, 1]) {
      assert.deepEqual(await withTraceContext(traceOf(n), () => ottla.transaction(events, { id: 'once' })), { repeated: n > 0 });
    }
    await assert.rejects(ottla.transaction([...events, { topic: 'absent', value: 3 }]), { code: 'topic_not_found', mayBeAppended: false });

    assert.deepEqual([await stored(name), await stored(results)], [[1, 1], [2, 2]]);
  });

  await it('transforms each event once despite a lost response and an evicted member', async ({ ottla, name, results, proxy, stop }) => {
    await fill(name, range(30), { headers: traceOf(0) });
    proxy.dropResponse(/^POST \/transaction/);
    let evicted = false;
    const options = { group: name, filter: 'value < 30', maxEvents: 5, signal: stop.signal };
    const transforming = ottla.transform(name, options, async ({ value }) => {
      if (value === 12 && !evicted) {
        evicted = true;
        const { consumers } = await server.request(`/consumer?group=${name}`);
        await ottla.request('DELETE', `/consumer/${consumers[0].consumer_id}`);
      }
      return value < 20 ? [{ topic: results, value }] : [];
    });
    const caughtUp = () => Promise.race([transforming, until(() => server.hasCommittedAll(name, name))]);
    await caughtUp();
    await fill(name, [30]);
    await caughtUp();
    stop.abort();
    await transforming;

    assert.deepEqual((await server.events(results)).map((event) => [event.value, event.headers]), range(20).map((n) => [n, traceOf(0)]));
  });

  await it('reports where a transformation fails, and commits no event whose results it discards', async ({ ottla, name, results }) => {
    await fill(name, range(4));
    const convert = ({ value }) => (value === 2 ? assert.fail('poison') : [{ topic: results, value }]);
    const run = async (maxEvents) => {
      await assert.rejects(ottla.transform(name, { group: name, filter: 'value != 1', maxEvents }, convert), /poison/);
      const [{ committed, failure }] = (await server.request(`/group/${name}`)).partitions;
      return [committed ?? 0, failure.offset];
    };

    assert.deepEqual([await run(10), await run(1)], [[0, 2], [2, 2]]);
    assert.deepEqual(await stored(results), [0]);
  });

  await it('transforms each event once although each call outlasts the session', async ({ ottla, name, results, stop }) => {
    await fill(name, range(2));
    const transforming = ottla.transform(name, { group: name, sessionTimeoutMs: 2000, signal: stop.signal }, ({ value }) => {
      execSync('sleep 2.1');
      return [{ topic: results, value }];
    });
    await Promise.race([transforming, until(() => server.hasCommittedAll(name, name))]);
    stop.abort();
    await transforming;

    assert.deepEqual(await stored(results), range(2));
  });

  await it('gives the results of concurrent handlers the traces of their own jobs', async ({ ottla, name, results, stop }) => {
    await ottla.queues.create(name, { topics: [name] });
    for (const value of [0, 1]) await withTraceContext(traceOf(value), () => ottla.publish(name, { value }));
    await ottla.publish(name, { value: 2, headers: { traceparent: 'not\na header' } });
    const producer = ottla.producer(results);
    let started = 0;
    const handle = async ({ value }) => {
      if (++started === 3) stop.abort();
      await until(() => started === 3);
      await producer.send({ value });
    };
    await withTraceContext(traceOf(8), () => ottla.work(name, handle, { concurrency: 3, signal: stop.signal }));
    await new Ottla(server.url, { traceContext: () => traceOf(3) }).publish(results, { value: 3 });

    const events = (await server.events(results)).sort((a, b) => a.value - b.value);
    assert.deepEqual(events.map(traceContextOf), [traceOf(0), traceOf(1), {}, traceOf(3)]);
  });
});
