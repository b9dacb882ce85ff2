/** Builds curl commands for the server, at the address under which the console was opened. */

import { isSignedIn, urlOf } from './api.js';

/** The environment variable from which the commands, like the CLI, take the token. They can thus be shared without revealing it. */
export const TOKEN_VARIABLE = 'OTTLA_TOKEN';

/** Quotes a text as one word of a POSIX shell. */
export function shellQuote(text) {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Returns a command that posts `body`, or that sends a GET request if there is none.
 *
 * @param {string} path an API path, with its query
 * @param {string=} body
 * @return {string}
 */
export function curl(path, body) {
  const authorization = isSignedIn() && `-H "Authorization: Bearer $${TOKEN_VARIABLE}"`;
  return ['curl', shellQuote(urlOf(path)), authorization, body && `-d ${shellQuote(body)}`].filter(Boolean).join(' ');
}
