// The loads of the Node libraries: load.mjs LIBRARY MODE TOPIC FILE CONCURRENCY TOTAL.
//
// It prints its count ten times a second, or in the mode `print` a line per event. Every library starts and ends with objects, so the
// peers' times include JSON.
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const [library, mode, topic, file] = process.argv.slice(2);
const [concurrency, total] = process.argv.slice(6).map(Number);
// The peers are installed only for a run, so they have no types here.
const requireLibrary = createRequire(`${process.env.NODE_PEERS}/`);
const text = readFileSync(file, 'utf8').trimEnd();
const values = text.split('\n').map((line) => JSON.parse(line));
const group = crypto.randomUUID();
let sent = 0;
let count = 0;
let reportAtMs = 0;

const nextValue = () => values[sent++ % values.length];
/** @type {<T>(length: number, make: (index: number) => T) => T[]} */
const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const untilKilled = () => sleep(600_000);

/**
 * Reports without a timer, which a loop of promises may not let run.
 *
 * @param {number} number
 */
function addToCount(number) {
  count += number;
  const isSkipped = number === 1 && count > 1000 && count % 16 !== 0;
  if (count !== total && (isSkipped || performance.now() < reportAtMs)) return;
  reportAtMs = performance.now() + 100;
  console.log(String(count));
}

/** @param {unknown} value */
function use(value) {
  if (mode === 'print') console.log(String(value));
  else addToCount(1);
}

/** @param {(caller: number) => Promise<unknown>} step */
function repeat(step, callers = concurrency) {
  const hasMore = () => sent < total;
  return Promise.all(
    times(callers, async (caller) => {
      while (hasMore()) use(await step(caller));
    }),
  );
}

async function ottlaLoad() {
  /** @type {typeof import('../../../../clients/node/ottla.js')} */
  const { Ottla } = requireLibrary(`${process.env.CLIENTS}/node/ottla.js`);
  const ottla = new Ottla(String(process.env.OTTLA_URL));
  const nextEvent = mode.endsWith('-ids') ? () => ({ id: `e${sent}`, value: nextValue() }) : () => ({ value: nextValue() });
  switch (mode.replace('-ids', '')) {
    case 'produce': {
      const producer = ottla.producer(topic);
      for (let n = 0; n < total; n++) {
        await producer.ready();
        producer.send(nextEvent());
      }
      return producer.flush();
    }
    case 'paced': {
      const producer = ottla.producer(topic);
      setInterval(() => times(Math.floor(performance.now() * 2) - sent, () => producer.send(nextEvent())), 5);
      return untilKilled();
    }
    case 'awaited':
      return repeat(() => ottla.publish(topic, nextEvent()));
    case 'transact':
      return repeat(() => ottla.transaction(times(2, (partition) => ({ topic, partition, value: nextValue() }))));
    case 'consume':
    case 'print':
      return ottla.consume(topic, { group }, (event) => use(event.value));
    case 'batches':
      return ottla.consumeBatches(topic, { group }, (events) => events.forEach((event) => use(event.value)));
    case 'stream':
      for await (const event of ottla.stream(topic)) use(event.value);
      return;
    case 'work':
      return ottla.work(topic, (job) => use(job.value), { concurrency });
    case 'streams':
      times(concurrency, countServerSentEvents);
      return untilKilled();
  }
}

function countServerSentEvents() {
  const url = `${process.env.OTTLA_URL}/events?topic=${topic}&partition=all&follow=true`;
  get(url, { headers: { Accept: 'text/event-stream' } }, (response) =>
    response.on('data', (bytes) => {
      let events = 0;
      for (let at = -1; (at = bytes.indexOf('\ndata:', at + 1)) >= 0; ) events++;
      addToCount(events);
    }),
  );
}

/**
 * @template {{ connect(): Promise<void> }} T
 * @param {T} client
 */
async function connected(client) {
  await client.connect();
  return client;
}

async function kafkajsLoad() {
  const { Kafka, logLevel } = requireLibrary('kafkajs');
  const kafka = new Kafka({ brokers: [process.env.KAFKA], logLevel: logLevel.NOTHING });
  const nextMessage = () => ({ value: JSON.stringify(nextValue()) });
  if (['consume', 'batches', 'print'].includes(mode)) {
    const consumer = await connected(kafka.consumer({ groupId: group }));
    await consumer.subscribe({ topic, fromBeginning: true });
    /** @param {{ message: { value: string } }} payload */
    const eachMessage = async ({ message }) => use(JSON.parse(message.value));
    /** @param {{ batch: { messages: { value: string }[] } }} payload */
    const eachBatch = async ({ batch }) => batch.messages.forEach((message) => use(JSON.parse(message.value)));
    await consumer.run(mode === 'batches' ? { eachBatch } : { eachMessage });
    return untilKilled();
  }
  if (mode === 'transact') {
    /** @param {number} caller */
    const options = (caller) => ({ transactionalId: `${group}-${caller}`, idempotent: true, maxInFlightRequests: 1 });
    const producers = await Promise.all(times(concurrency, (caller) => connected(kafka.producer(options(caller)))));
    return repeat(async (caller) => {
      const transaction = await producers[caller].transaction();
      await transaction.send({ topic, messages: times(2, (partition) => ({ partition, ...nextMessage() })) });
      await transaction.commit();
    });
  }
  // kafkajs does not gather events, so this sends batches of 256 KiB, as Ottla's producer does.
  const producer = await connected(kafka.producer());
  const batchEvents = mode === 'produce' ? Math.ceil((256 * 1024 * values.length) / text.length) : 1;
  return repeat(() => producer.send({ topic, messages: times(batchEvents, nextMessage) }), mode === 'produce' ? 3 : concurrency);
}

/** @param {(batch: unknown[]) => Promise<unknown>} add */
async function addJobs(add) {
  for (let added = 0; added < total; added += 1000) await add(times(Math.min(1000, total - added), nextValue));
}

async function bullmqLoad() {
  const { Queue, Worker } = requireLibrary('bullmq');
  const connection = { host: '127.0.0.1', port: Number(process.env.PEER_PORT) };
  const queue = new Queue(topic, { connection });
  await addJobs((batch) => queue.addBulk(batch.map((data) => ({ name: 'job', data, opts: { removeOnComplete: true } }))));
  /** @param {{ data: unknown }} job */
  const handle = async (job) => use(job.data);
  await new Worker(topic, handle, { connection, concurrency, autorun: false }).run();
}

// Its own workers pause between polls, so this fetches and completes one job at a time without them.
async function pgBossLoad() {
  const { PgBoss } = requireLibrary('pg-boss');
  const boss = new PgBoss(`postgres://bench@127.0.0.1:${process.env.PEER_PORT}/postgres`);
  await boss.start();
  await boss.createQueue(topic);
  await addJobs((batch) => boss.insert(topic, batch.map((data) => ({ data }))));
  await boss.getDb().executeSql('analyze');
  const work = async () => {
    for (let jobs; (jobs = await boss.fetch(topic)).length > 0; ) use(await boss.complete(topic, jobs[0].id));
  };
  await Promise.all(times(concurrency, work));
}

/** @type {Record<string, () => Promise<unknown>>} */
const loads = { node: ottlaLoad, kafkajs: kafkajsLoad, bullmq: bullmqLoad, 'pg-boss': pgBossLoad };
await loads[library]();
process.exit();
