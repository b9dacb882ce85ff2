// The Node program that id-limit.test.mjs runs. A failed send is an unhandled rejection, which ends it.
import { createInterface } from 'node:readline';
import { Ottla } from 'ottla';

const producer = new Ottla(process.env.OTTLA_URL).producer('t');
for await (const line of createInterface(process.stdin)) {
  await producer.ready();
  producer.send({ id: line.split(' ')[0], value: line });
}
await producer.flush();
