// Tests the packaged Node client against a real server. qa/checks/libraries copies the shop's harness next to this file and runs it.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Ottla, Rejected } from 'ottla';
import { freePort, serve, start, startOttla, startProxy, until } from './harness.mjs';

const range = (length) => Array.from({ length }, (_, n) => n);
const warn = () => {};

test('the Node client', async (suite) => {
  const server = await startOttla(suite);
  const stored = async (topic) => (await server.events(topic)).map((event) => event.value);
  const fill = (topic, values) => server.request('/events', { topic, events: values.map((value) => ({ key: 'k', value })) });
  let topics = 0;
  const it = (name, body) =>
    suite.test(name, { timeout: 180_000 }, async (t) => {
      const { name: topic } = await server.request('/topic', { name: `t${topics++}`, partitions: 2, max_record_bytes: 1000 });
      const proxy = await startProxy(t, server.url);
      await body({ t, topic, proxy, ottla: new Ottla(proxy.url, { warn }) });
    });

  /** Consumes up to the value `last`, in a group named after the topic. */
  async function consumeUpTo(last, ottla, topic, handle, options) {
    const stop = new AbortController();
    const values = [];
    await ottla.consume(topic, { group: topic, signal: stop.signal, ...options }, async ({ value }) => {
      await handle?.(value);
      values.push(value);
      if (value === last) stop.abort();
    });
    return values;
  }

  await it('reads an event as it was published', async ({ ottla, topic }) => {
    const event = { id: 'ö-1', key: '🫖', value: { a: ['ü\n', null] }, headers: { source: 'web' }, partition: 1, timestamp: 7 };
    assert.deepEqual(await ottla.publish(topic, event), { cluster: 'main', topic, partition: 1, offset: 0, repeated: false });
    for await (const { uid, cursor, ...read } of ottla.stream(topic)) {
      assert.match(uid, /^[\w-]+$/);
      assert.equal(typeof cursor, 'string');
      return assert.deepEqual(read, { ...event, topic, offset: 0 });
    }
    assert.fail('The stream ended.');
  });

  await it('processes a queue despite a lost response, and renews its lease', async ({ ottla, topic, proxy }) => {
    await server.request('/queue', { name: topic, topics: [topic], lease_ms: 3000, order: 'partition' });
    await fill(topic, ['bad', 'flaky', 'slow']);
    proxy.dropResponse(/"reject"/);
    const stop = new AbortController();
    const seen = [];
    await ottla.work(topic, async ({ value }) => {
      if (seen.push(value) <= 2) throw value === 'bad' ? new Rejected('never') : new Error('later');
      if (value !== 'slow') return;
      seen.push(...(await server.request(`/queue/${topic}/take`, { wait_ms: 4000 })).events);
      stop.abort();
    }, { signal: stop.signal });

    assert.deepEqual(seen, ['bad', 'flaky', 'flaky', 'slow']);
    const { accepted, dead } = await server.request(`/queue/${topic}`);
    assert.deepEqual([accepted, dead], [2, 1]);
    await assert.rejects(ottla.work('none', () => {}), { code: 'queue_not_found' });
  });

  await it('reports a lease that was lost while the event loop was blocked', async ({ topic }) => {
    await server.request('/queue', { name: topic, topics: [topic], lease_ms: 1000 });
    await fill(topic, [1]);
    const post = (action, body) => JSON.parse(execSync(`curl -sf ${server.url}/queue/${topic}/${action} -d '${JSON.stringify(body)}'`));
    const stop = new AbortController();
    const warnings = [];

    await new Ottla(server.url, { warn: (message) => warnings.push(message) }).work(topic, () => {
      post('take', { accept: post('take', { wait_ms: 20_000 }).lease, wait_ms: 1000 });
      stop.abort();
    }, { signal: stop.signal });

    assert.match(warnings.join(), /Lease lost.*offset=0/);
  });

  await it('appends an event with an id once if a response is lost', async ({ ottla, topic, proxy }) => {
    proxy.dropResponse(/^POST/);
    assert.equal((await ottla.publish(topic, { id: 'once', value: 1 })).repeated, true);
    assert.deepEqual(await stored(topic), [1]);
  });

  await it('retries by sequence, without an id or a registration', async ({ ottla, topic, proxy }) => {
    const calls = [
      () => ottla.publish(topic, { value: 1 }),
      () => ottla.producer(topic).send({ value: 1 }),
      () => ottla.transaction([{ topic, value: 1 }]),
    ];
    for (const call of [...calls, ...calls]) await Promise.all([proxy.dropResponse(/^POST/), call()]);

    assert.deepEqual((await server.events(topic)).map(({ value, headers }) => [value, headers]), Array(6).fill([1, {}]));
    // The server rejects a sequence that is combined with an id or an idempotency key.
    for (const request of proxy.requests) assert.match(request, /^POST \/(events|transaction).*"sequence"/);
  });

  await it('recognizes a retry by sequence after more concurrent publishes than the server remembers', async ({ ottla, topic, proxy }) => {
    const direct = new Ottla(server.url);
    const event = { key: 'k', value: 1 };
    // With a signal, each call has its own request.
    const publish = () => direct.publish(topic, event, { signal: new AbortController().signal });
    const publishMany = () => Promise.all(range(22).map(async () => { for (const _ of range(50)) await publish(); }));
    const dropped = proxy.dropResponse(/^POST/, publishMany);

    assert.equal((await ottla.publish(topic, event)).offset, 0);
    await dropped;
    assert.equal((await stored(topic)).length, 1101);
  });

  await it('does not reuse the sequence of an abandoned request', async ({ ottla, topic, proxy }) => {
    const cancel = new AbortController();
    proxy.dropResponse(/^POST/, () => cancel.abort());
    await assert.rejects(ottla.publish(topic, { key: 'k', value: 1 }, { signal: cancel.signal }), { name: 'AbortError' });
    await ottla.publish(topic, { key: 'k', value: 1 });
    assert.deepEqual(await stored(topic), [1, 1]);
  });

  await it('recognizes a retry by sequence after partitions were added', async ({ ottla, topic, proxy }) => {
    proxy.dropResponse(/^POST/, () => ottla.request('PATCH', `/topic/${topic}`, { partitions: 7 }));
    const producer = ottla.producer(topic);
    await Promise.all(range(20).map((value) => producer.send({ value, ...(value % 2 && { key: `key-${value}` }) })));
    assert.deepEqual((await stored(topic)).sort((a, b) => a - b), range(20));
  });

  await it('sends events with and without an id in one request, and retries it with the same ids', async ({ ottla, topic, proxy }) => {
    proxy.dropResponse(/"value":3/);
    const producer = ottla.producer(topic, { lingerMs: 3_600_000 });
    const sends = range(6).map((value) => producer.send({ key: 'k', value, ...(value % 3 === 2 && { id: `id-${value}` }) }));
    await Promise.all([producer.flush(), ...sends]);
    assert.deepEqual(await stored(topic), range(6));
    assert.equal(proxy.requests.length, 2);
  });

  for (const mayBeStored of [false, true]) {
    await it(`replaces a refused sequence by ids unless it may be stored: ${mayBeStored}`, async ({ t, topic, proxy }) => {
      const rejection = { code: 'too_many_producers', status: 429, retriable: true, may_be_appended: false };
      let posts = 0;
      const gateway = await serve(t, async (request, response) => {
        const body = await buffer(request);
        if (++posts === (mayBeStored ? 2 : 1)) {
          return response.writeHead(429, { 'Content-Type': 'application/problem+json' }).end(JSON.stringify(rejection));
        }
        const upstream = await fetch(proxy.url + request.url, { method: 'POST', body }).catch(() => undefined);
        if (!upstream) return response.destroy();
        response.writeHead(upstream.status, { 'Content-Type': 'application/json' }).end(await upstream.text());
      });
      proxy.dropResponse(/^POST/);

      await new Ottla(gateway, { warn }).publish(topic, { value: 1 });

      assert.deepEqual(await stored(topic), [1]);
      assert.deepEqual(proxy.requests.map((request) => request.includes('"sequence"')), [mayBeStored, mayBeStored]);
    });
  }

  await it('gives new sequences to the parts of a batch that a gateway finds too large', async ({ t, topic, proxy }) => {
    const gateway = await serve(t, async (request, response) => {
      const body = await buffer(request);
      if (body.length > 150) return response.writeHead(413).end('<html>');
      const upstream = await fetch(proxy.url + request.url, { method: 'POST', body }).catch(() => undefined);
      if (!upstream) return response.destroy();
      response.writeHead(upstream.status, { 'Content-Type': 'application/json' }).end(await upstream.text());
    });
    proxy.dropResponse(/^POST/);
    const producer = new Ottla(gateway, { warn }).producer(topic);
    await Promise.all(range(8).map(() => producer.send({ key: 'k', value: 1 })));
    assert.deepEqual(await stored(topic), Array(8).fill(1));
  });

  await it('does not split a batch whose sequence may be stored', async ({ ottla, topic, proxy }) => {
    proxy.dropResponse(/^POST/, () => ottla.request('PATCH', `/topic/${topic}`, { max_record_bytes: 200 }));
    const producer = ottla.producer(topic, { lingerMs: 3_600_000 });
    const values = [1, 'x'.repeat(500)];
    const failures = values.map((value) => assert.rejects(producer.send({ key: 'k', value }), { mayBeAppended: true }));
    await Promise.all([producer.flush(), ...failures]);
    assert.deepEqual(await stored(topic), values);
  });

  await it('continues its sequences in a topic that was re-created with fewer partitions', async ({ ottla, topic }) => {
    const producer = ottla.producer(topic, { batchBytes: 40_000 });
    const sendBacklog = () => Promise.all(range(300).map(() => producer.send({ value: 'x'.repeat(900) })));
    await sendBacklog();
    await ottla.topics.delete(topic);
    await ottla.topics.create(topic, { partitions: 1 });

    await sendBacklog();
    assert.equal((await stored(topic)).length, 300);
  });

  await it('preserves order despite lost responses and a killed server', async ({ ottla, topic, proxy }) => {
    const faults = [proxy.dropResponse(/"value":100\b/), proxy.dropResponse(/"value":900\b/, server.kill).then(server.start)];
    const consumed = consumeUpTo(1999, ottla, topic);
    const producer = ottla.producer(topic, { batchBytes: 4000 });
    const receipts = Promise.all(range(2000).map((value) => producer.send({ key: 'k', value })));
    const streamed = [];
    for await (const { value } of ottla.stream(topic)) if (streamed.push(value) === 2000) break;
    await Promise.all(faults);

    const offsets = (await receipts).map((receipt) => receipt.offset);
    for (const values of [offsets, await stored(topic), await consumed, streamed]) assert.deepEqual(values, range(2000));
  });

  for (const isFramed of [true, false]) {
    await it(`keeps the order of each partition if the server encodes the keys, framed: ${isFramed}`, async ({ ottla, topic }) => {
      const register = (part, type) => server.request(`/registry/main/subjects/${topic}-${part}/versions`, { schema: `"${type}"` });
      const { id } = await register('key', 'string');
      await register('value', 'int');
      await ottla.request('PATCH', `/topic/${topic}`, { partitions: 7, ...(isFramed && { schema_validation: 'framed' }) });
      const producer = ottla.producer(topic, { batchBytes: 4000 });
      const sends = range(4000).map((value) => producer.send({ value, key: `key-${value % 97}`, ...(!isFramed && { key_schema_id: id }) }));

      const receipts = await Promise.all(sends);
      const expected = range(7).flatMap((partition) => range(4000).filter((value) => receipts[value].partition === partition));
      assert.deepEqual(await stored(topic), expected);
    });
  }

  await it('keeps the order of each partition although concurrent requests are lost, delayed and reordered', async ({ t, topic }) => {
    await new Ottla(server.url).request('PATCH', `/topic/${topic}`, { partitions: 7 });
    let seed = Number(process.env.OTTLA_SEED ?? 1);
    const random = (bound) => (seed = (seed * 48271) % 0x7fffffff) % bound;
    const delayed = [];
    const held = [];
    const replay = (body) => server.request(`/events?topic=${topic}`, JSON.parse(body));
    let posts = 0;
    const proxy = await startProxy(t, server.url, async (body) => {
      if (body.length === 0 || ++posts === 1) return body;
      // Wait for five requests in flight, and release them in reverse order.
      if (posts <= 6) await new Promise((resolve) => held.unshift(resolve) === 5 && held.forEach((release) => release()));
      if (delayed.length > 0 && random(3) === 0) await replay(delayed.splice(random(delayed.length), 1)[0]);
      const fault = random(10);
      if (fault === 0) await replay(body);
      if (fault === 1) delayed.push(body);
      if (fault <= 2) throw new Error('The client gets no response.');
      return body;
    });
    const producer = new Ottla(proxy.url, { warn }).producer(topic, { batchBytes: 4000 });
    const routes = (n) => [{}, { key: `ключ-${n % 97}` }, { key_base64: btoa(`\xff${n % 89}`) }, { partition: n % 7 }];
    const sends = range(4000).map((value) => producer.send({ value, ...routes(value)[value % 4] }));
    await producer.flush();
    await Promise.all(delayed.map(replay));

    const receipts = await Promise.all(sends);
    const expected = range(7).flatMap((partition) => range(4000).filter((value) => receipts[value].partition === partition));
    assert.deepEqual(await stored(topic), expected);
  });

  await it('sends a batch after the linger time, when it is full, or at a flush', async ({ ottla, topic, proxy }) => {
    const lingering = ottla.producer(topic, { lingerMs: 200 });
    await Promise.all([lingering.send({ value: 1 }), sleep(10).then(() => lingering.send({ value: 2 }))]);
    const producer = ottla.producer(topic, { lingerMs: 3_600_000, batchBytes: 34 });
    await range(4).map((value) => producer.send({ value }))[0];
    await producer.flush();
    assert.deepEqual(proxy.requests.map((request) => request.match(/"value"/g).length), [2, 3, 1]);
  });

  for (const [code, bad] of Object.entries({ id_reused: { id: 'used' }, record_too_large: { key: 'x'.repeat(2000) } })) {
    await it(`fails only the bad event of a batch: ${code}`, async ({ ottla, topic }) => {
      await ottla.publish(topic, { id: 'used', partition: 0, value: 'first' });
      const producer = ottla.producer(topic);
      const results = range(6).map((value) => producer.send({ value, partition: value % 2, ...(value === 2 && bad) }));
      await assert.rejects(results[2], { code, mayBeAppended: false });
      await producer.flush();
      assert.deepEqual(await stored(topic), ['first', 0, 4, 1, 3, 5]);
    });
  }

  await it('reports whether a failed event may be stored', async ({ t, ottla, topic, proxy }) => {
    await assert.rejects(ottla.publish('absent', { value: 1 }), { code: 'topic_not_found', status: 404, mayBeAppended: false });
    const impatient = new Ottla(await serve(t, (_, response) => response.destroy()), { timeoutMs: 2000, warn });
    await assert.rejects(impatient.publish(topic, { value: 1 }), { code: 'no_response', mayBeAppended: true });
    proxy.dropResponse(/^POST/, () => ottla.request('DELETE', `/topic/${topic}`));
    await assert.rejects(ottla.publish(topic, { value: 1 }), { code: 'topic_not_found', mayBeAppended: true });
  });

  await it('fails over to the next node after a closed port or a 502', async ({ t, topic }) => {
    const gateway = await serve(t, (_, response) => response.writeHead(502).end('<html>'));
    await new Ottla(`http://127.0.0.1:${await freePort()},${gateway},${server.url}`, { warn }).publish(topic, { value: 1 });
    assert.deepEqual(await stored(topic), [1]);
  });

  await it('skips nothing if the first poll, a later poll and a commit lose their responses', async ({ ottla, topic, proxy }) => {
    await fill(topic, range(1200));
    const faults = [/^GET/, /^GET.*cursor/, /^POST \/offset/].map((pattern) => proxy.dropResponse(pattern));
    assert.deepEqual(await consumeUpTo(1199, ottla, topic, undefined, { maxEvents: 500 }), range(1200));
    await Promise.all(faults);
    assert.ok(await server.hasCommittedAll(topic, topic));
  });

  await it('commits only the handled events when it stops or a handler throws', async ({ ottla, topic }) => {
    await fill(topic, range(6));
    await assert.rejects(consumeUpTo(5, ottla, topic, (value) => assert.notEqual(value, 2)), assert.AssertionError);
    assert.deepEqual(await consumeUpTo(3, ottla, topic), [2, 3]);
    assert.deepEqual(await consumeUpTo(5, ottla, topic), [4, 5]);
    await assert.rejects(consumeUpTo(0, ottla, 'absent'), { code: 'topic_not_found' });
  });

  await it('keeps its partitions while a handler outlasts the session', async ({ ottla, topic }) => {
    await fill(topic, [0]);
    await consumeUpTo(0, ottla, topic, () => sleep(7000), { sessionTimeoutMs: 3000 });
    assert.ok(await server.hasCommittedAll(topic, topic));
  });

  await it('handles each event once although each handler blocks for longer than the session', async ({ ottla, topic }) => {
    await fill(topic, range(3));
    assert.deepEqual(await consumeUpTo(2, ottla, topic, () => execSync('sleep 2.1'), { sessionTimeoutMs: 2000 }), range(3));
    assert.ok(await server.hasCommittedAll(topic, topic));
  });

  await it('shares the partitions with a second member', async ({ t, ottla, topic }) => {
    const stop = new AbortController();
    t.after(() => stop.abort());
    const seen = { a: [], b: [] };
    const join = (clientId) => ottla.consume(topic, { group: topic, clientId, signal: stop.signal }, (e) => seen[clientId].push(e.value));
    const members = [join('a'), join('b')];
    let count = 0;
    while (!seen.a.length || !seen.b.length) await ottla.publish(topic, { partition: count % 2, value: count++ });
    await until(() => server.hasCommittedAll(topic, topic));
    stop.abort();
    await Promise.all(members);
    assert.deepEqual([...seen.a, ...seen.b].sort((x, y) => x - y), range(count));
  });

  await it('repeats no event of a backlog while members join and leave', async ({ ottla, topic }) => {
    await server.request('/events', { topic, events: range(3000).map((value) => ({ partition: value % 2, value })) });
    const seen = [];
    const [stopFirst, stopSecond] = [new AbortController(), new AbortController()];
    const options = ({ signal }) => ({ group: topic, maxEvents: 20, signal });
    let second;
    const handleBatch = (events) => {
      seen.push(...events.map((event) => event.value));
      stopFirst.abort();
    };

    await ottla.consume(topic, options(stopFirst), async ({ value }) => {
      if (seen.push(value) === 50) second = ottla.consumeBatches(topic, options(stopSecond), handleBatch);
      if (second) await sleep(20);
    });
    await until(() => server.hasCommittedAll(topic, topic));
    stopSecond.abort();
    await second;

    assert.deepEqual(seen.sort((a, b) => a - b), range(3000));
  });

  await it('skips nothing after a seek past what it has fetched ahead', async ({ ottla, topic }) => {
    await fill(topic, range(6));
    const seek = async () => {
      const { consumers } = await server.request(`/consumer?group=${topic}`);
      await server.request(`/consumer/${consumers[0].consumer_id}/seek`, { to: 'latest' });
    };
    assert.deepEqual(await consumeUpTo(5, ottla, topic, seek, { maxEvents: 2 }), range(6));
  });
});

test('a secured server requires a trusted certificate and a token', async (t) => {
  execSync('ottla certs --create-ca --host 127.0.0.1', { stdio: 'pipe' });
  const token = String(execSync('ottla token create node --role admin --token-file node.json', { stdio: 'pipe' })).trim();
  const tls = ['--tls-cert', 'ottla-certs/server.pem', '--tls-key', 'ottla-certs/server-key.pem'];
  const url = (await startOttla(t, ['--token-file', 'node.json', ...tls])).url.replace('http', 'https');
  await assert.rejects(new Ottla(url, { token }).publish('t', { value: 1 }), { code: 'tls_failed', retriable: false });

  // Node loads its CA certificates only at startup.
  const script = `
    import { Ottla } from 'ottla';
    await new Ottla('${url}', { token: 'wrong' }).publish('t', { value: 1 }).catch((error) => console.log(error.code));
    const ottla = new Ottla('${url}', { token: '${token}' });
    await ottla.publish('t', { value: 1 }).catch(() => ottla.request('POST', '/topic', { name: 't' }));
    await ottla.publish('t', { value: 'secret' });
    for await (const event of ottla.stream('t')) { console.log(event.value); break; }`;
  const program = start(t, ['node', '--input-type=module', '-e', script], { NODE_EXTRA_CA_CERTS: 'ottla-certs/ca.pem' });
  assert.equal(await program.exitCode, 0);
  assert.equal(program.output, 'unauthenticated\nsecret\n');
});

test('a malformed URL or token is rejected by the constructor', () => {
  assert.throws(() => new Ottla('localhost:8080'), /must look like/);
  assert.throws(() => new Ottla('http://localhost', { token: 'secret\n' }), /visible ASCII/);
});
