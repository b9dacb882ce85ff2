// Uses the types that openapi-typescript makes from openapi.yaml. The argument is the server's URL.

import assert from 'node:assert/strict';
import createClient from 'openapi-fetch';
import type { paths } from './ottla.js';

const client = createClient<paths, 'application/json' | 'application/problem+json'>({ baseUrl: process.argv[2] });
const topic = 'typescript-orders';

async function ok<T>(request: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await request;
  assert.ok(data, JSON.stringify(error));
  return data;
}

async function makeFiveRequests() {
  const cluster = await ok(client.POST('/cluster', { body: { name: 'typescript', num_brokers: 1, partitions: 1, retention_hours: 24 } }));
  assert.deepEqual([cluster.num_brokers, cluster.retention_ms], [1, 86_400_000]);
  assert.equal((await ok(client.POST('/topic', { body: { name: topic, cluster: 'typescript' } }))).partitions, 1);

  assert.equal((await ok(client.POST('/events', { body: { topic, key: 'u42', value: { total: 99 } } }))).offset, 0);
  const batch = await ok(client.POST('/events', { body: { topic, events: [{ value: 15, headers: { source: 'web' } }] } }));
  assert.equal(batch.events?.[0].offset, 1);

  const poll = await ok(client.GET('/events', { params: { query: { topic, wait_ms: 50_000 } } }));
  assert.deepEqual(poll.events.map((event) => event.value), [{ total: 99 }, 15]);
  assert.equal(poll.events[0].key, 'u42');
  assert.equal((await ok(client.POST('/offset', { body: { consumer_id: poll.consumer_id } }))).committed[0].offset, 2);
  assert.equal((await ok(client.GET('/events', { params: { query: { topic, partition: '0', from: 'earliest' } } }))).next_offset, 2);
}

async function workQueue() {
  const name = 'typescript-jobs';
  const params = { path: { name }, query: { cluster: 'typescript' } };
  await ok(client.POST('/queue', { body: { name, cluster: 'typescript', topics: [topic], from: 'earliest' } }));

  const { events } = await ok(client.POST('/queue/{name}/take', { params, body: { max_events: 2, wait_ms: 50_000 } }));
  const body = { accept: [events[0].lease!], reject: [events[1].lease!] };
  assert.deepEqual((await ok(client.POST('/queue/{name}/ack', { params, body }))).lost, []);
  const queue = await ok(client.GET('/queue/{name}', { params }));
  assert.deepEqual([queue.accepted, queue.dead], [1, 1]);
}

async function createTopicWithSettings() {
  const settings = { retention_ms: 7_200_000, cleanup_policy: 'compact,delete', compression: 'lz4' } as const;
  const body = { name: 'typescript-users', cluster: 'typescript', configs: { 'segment.ms': '600000' }, ...settings };
  const created = await ok(client.POST('/topic', { body }));
  assert.deepEqual([created.retention_ms, created.cleanup_policy, created.compression], [7_200_000, 'compact,delete', 'lz4']);
  assert.equal(created.configs['segment.ms'], '600000');
}

async function deleteKey() {
  const event = { topic: 'typescript-users', key: 'u42' };
  assert.equal((await client.POST('/events', { body: event })).error?.field, 'value');
  assert.equal((await ok(client.POST('/events', { body: { ...event, value: null } }))).offset, 0);
}

await makeFiveRequests();
await workQueue();
await createTopicWithSettings();
await deleteKey();
