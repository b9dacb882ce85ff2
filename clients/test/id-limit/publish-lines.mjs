// The Node program that id-limit.test.mjs runs. A failed send is an unhandled rejection, which ends it.
import { createInterface } from 'node:readline';
import { Ottla } from 'ottla';

const producer = new Ottla(process.env.OTTLA_URL).producer('t');
for await (const line of createInterface(process.stdin)) {
  const event = { id: line.split(' ')[0], value: line };
  try {
    producer.send(event);
  } catch (error) {
    if (error.code !== 'buffer_full') throw error;
    await producer.flush();
    producer.send(event);
  }
}
await producer.flush();
