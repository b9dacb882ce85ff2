/** The HTTP client for the server that serves the console. */

import { parseEvents } from './json.js';

/** The largest page that a list returns. */
export const MAX_LIMIT = 1000;

/** The signed-in user's token. */
let token = '';
let unauthorizedListener = () => {};
let prepareToken = async () => {};

/** Advice in an error message that only a user of the HTTP API or of the CLI can follow. */
const OTHER_INTERFACES = /; [^;]*(\b(GET|POST|PUT|PATCH|DELETE) \/|force=true|--force|--set)[^;]*/g;

/** An error response (RFC 9457 problem details) or a network failure. */
export class Problem extends Error {
  /**
   * @param {number} status the HTTP status, or 0 if there was no response
   * @param {!ProblemDocument} document
   */
  constructor(status, document) {
    super(document.detail?.replace(OTHER_INTERFACES, '') || `The server returned status ${status}.`);
    this.status = status;
    this.code = document.code || '';
    this.document = document;
  }
}

/** Sets the token for subsequent requests. An empty token signs out. */
export function signIn(text) {
  token = text;
}

/** Returns whether a token is set. */
export function isSignedIn() {
  return token !== '';
}

/** Returns the token, or an empty string if none is set. */
export function currentToken() {
  return token;
}

/** Sets the function that each request awaits first. It may replace the token, or throw a `Problem`. */
export function beforeEachRequest(prepare) {
  prepareToken = prepare;
}

/** Sets the listener that is called when the token is missing, is rejected or grants nothing. */
export function onUnauthorized(listener) {
  unauthorizedListener = listener;
}

/** Returns the URL of an API path such as `/topic`. It is relative to this page, so it works behind a proxy that adds a path prefix. */
export function urlOf(path) {
  return new URL(`.${path}`, location.href).href;
}

/** Appends the parameters as a query string, omitting empty and null values. */
function withQuery(path, parameters = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== null && value !== undefined && value !== '') {
      query.append(name, value);
    }
  }
  const text = query.toString();
  return text ? `${path}${path.includes('?') ? '&' : '?'}${text}` : path;
}

/**
 * Sends a request and returns the response with its body unread.
 *
 * @param {string} method
 * @param {string} path
 * @param {{query: (Object|undefined), json: (Object|undefined), body: (string|Blob|undefined), headers: (Object|undefined),
 *   signal: (AbortSignal|undefined)}=} options
 * @throws {Problem} on an error status or a network failure
 */
export async function send(method, path, options = {}) {
  await prepareToken();
  // X-Requested-With prevents the browser's own password prompt on a 401.
  const headers = { Accept: 'application/json', 'X-Requested-With': 'XMLHttpRequest', ...options.headers };
  if (token) {
    headers.Authorization = `Bearer ${token}`;
  }
  let body = options.body;
  if (options.json !== undefined) {
    headers['Content-Type'] = 'application/json';
    body = JSON.stringify(options.json);
  }
  let response;
  try {
    const request = /** @type {!RequestInit} */ ({
      method,
      headers,
      body,
      signal: options.signal,
      credentials: 'same-origin',
      cache: 'no-store',
    });
    response = await fetch(urlOf(withQuery(path, options.query)), request);
  } catch (e) {
    if (e.name === 'AbortError') {
      throw e;
    }
    const outcome = method === 'GET' ? '' : ' It may have received the request.';
    throw new Problem(0, { code: 'no_response', detail: `The server is not responding.${outcome}` });
  }
  if (!response.ok) {
    const problem = new Problem(response.status, /** @type {!ProblemDocument} */ (await response.json().catch(() => ({}))));
    if (response.status === 401 || (path === '/caller' && problem.code === 'forbidden')) {
      unauthorizedListener(problem);
    }
    throw problem;
  }
  return response;
}

/**
 * Sends a GET request and returns the parsed JSON response.
 *
 * @param {string} path
 * @param {Object=} query
 * @param {AbortSignal=} signal
 * @return {!Promise<?>}
 */
export async function get(path, query, signal) {
  const response = await send('GET', path, { query, signal });
  return response.json();
}

/**
 * Like `get`, for a list: fetches all pages. Returns the first one, with the items of all in `field`.
 *
 * @param {string} path
 * @param {string} field
 * @param {!Object} query
 * @param {AbortSignal=} signal
 * @return {!Promise<?>}
 */
export async function getAll(path, field, query, signal) {
  const getPage = (cursor) => get(path, { ...query, limit: MAX_LIMIT, cursor }, signal);
  const list = await getPage(null);
  for (let cursor = list.next_cursor; cursor;) {
    const page = await getPage(cursor);
    list[field].push(...page[field]);
    cursor = page.next_cursor;
  }
  return list;
}

/**
 * Like `get`, for a response with `events`. The `value` of each is raw JSON text.
 *
 * @param {string} path
 * @param {!Object} query
 * @param {AbortSignal=} signal
 * @return {!Promise<?>}
 */
export async function getEvents(path, query, signal) {
  const response = await send('GET', path, { query, signal });
  return parseEvents(await response.text());
}

/**
 * Sends a request with a JSON body. Returns the parsed response, or null if it is empty.
 *
 * @param {string} method
 * @param {string} path
 * @param {Object=} json
 * @return {!Promise<?>}
 */
export async function sendJson(method, path, json) {
  return jsonOf(await send(method, path, { json }));
}

/** Sends a DELETE request, whose parameters are in its query. Returns the parsed response, or null if it is empty. */
export async function sendDelete(path, query) {
  return jsonOf(await send('DELETE', path, { query }));
}

async function jsonOf(response) {
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

/** Returns a new `Idempotency-Key` header. The server stores the events of all requests with one key only once. */
export function newIdempotencyKey() {
  // crypto.randomUUID() exists only with HTTPS or on localhost.
  const words = [...crypto.getRandomValues(new Uint32Array(3))];
  return { 'Idempotency-Key': `console-${words.map((word) => word.toString(16).padStart(8, '0')).join('')}` };
}

/** Builds a path from segments, URL-encoding each. A name that a browser or proxy would resolve, such as `..`, goes into the query. */
export function pathOf(...parts) {
  const dotted = parts.find((part) => /(^|\/)\.\.?(\/|$)/.test(part));
  const path = '/' + parts.map((part) => (part === dotted ? '-' : encodeURIComponent(part))).join('/');
  return withQuery(path, { path_name: dotted });
}
