// Publishes the orders in a directory, which stands in for the shop's database: node checkout.mjs DIRECTORY
import { readdir, readFile, rm } from 'node:fs/promises';
import { Ottla } from 'ottla';

const ottla = new Ottla(process.env.OTTLA_URL);
process.chdir(process.argv[2]);

for (const file of (await readdir('.')).sort()) {
  const value = JSON.parse(await readFile(file, 'utf8'));
  await ottla.publish('orders', { id: value.order, key: value.order, value });
  // After a crash here, the next run publishes the order again, and the server deduplicates it by id.
  await rm(file);
}
