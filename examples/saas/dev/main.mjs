// Runs the example until Ctrl-C, with a webhook endpoint that prints what it receives.
import { text } from 'node:stream/consumers';
import { listen, startStack } from './stack.mjs';

const endpoint = await listen(async (request, response) => {
  console.log(`Webhook for ${request.headers['ottla-key']}: ${await text(request)}`);
  response.end();
});
const stack = await startStack(endpoint.url);
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, stack.close);

console.log(`
The application:     ${stack.url}
A webhook endpoint:  ${endpoint.url}
Ottla's console:     ${stack.server.url}

For the CLI, and to sign in to the console:
export OTTLA_URL=${stack.server.url} OTTLA_TOKEN=${stack.adminToken}

Ctrl-C stops everything and deletes the data.`);
