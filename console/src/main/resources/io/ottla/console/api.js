/** Requests to the server that this page came from. */

/** The token of who is signed in; it stays in memory only, and is gone when the page is left. */
let token = '';
let whenRefused = () => {};

/** A refusal by the server, as RFC 9457 describes it, or a server that does not answer. */
export class Problem extends Error {
  /**
   * @param {number} status 0 if the server did not answer
   * @param {!ProblemDocument} document
   */
  constructor(status, document) {
    super(document.detail || `The server answered ${status}.`);
    this.status = status;
    this.code = document.code || '';
    this.document = document;
  }
}

/** Uses a token from now on; an empty one signs out. */
export function signIn(text) {
  token = text;
}

/** Returns whether somebody has signed in with a token. */
export function isSignedIn() {
  return token !== '';
}

/** Calls a function whenever the server wants a token, or another one. */
export function onRefused(listener) {
  whenRefused = listener;
}

/** Returns the URL of one of the server's paths, such as `/topic`. It is beside this page, which a proxy may serve below a path of its own. */
export function urlOf(path) {
  return new URL(`.${path}`, location.href).href;
}

/** Returns the path with a query of all parameters that are neither empty nor null. */
function withQuery(path, parameters = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== null && value !== undefined && value !== '') {
      query.append(name, value);
    }
  }
  const text = query.toString();
  return text ? `${path}?${text}` : path;
}

/**
 * Sends a request and returns the response, whose body is not read yet.
 *
 * @param {string} method
 * @param {string} path
 * @param {{query: (Object|undefined), json: (Object|undefined), body: (string|undefined), headers: (Object|undefined),
 *   signal: (AbortSignal|undefined), keepalive: (boolean|undefined)}=} options
 * @throws {Problem} if the server refuses, or does not answer
 */
export async function send(method, path, options = {}) {
  // Without the second header, the browser would ask for a password in a window of its own.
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
      keepalive: options.keepalive,
      credentials: 'same-origin',
      cache: 'no-store',
    });
    response = await fetch(urlOf(withQuery(path, options.query)), request);
  } catch (e) {
    if (e.name === 'AbortError') {
      throw e;
    }
    throw new Problem(0, { code: 'no_answer', detail: 'The server does not answer.' });
  }
  if (!response.ok) {
    const problem = new Problem(response.status, /** @type {!ProblemDocument} */ (await response.json().catch(() => ({}))));
    if (response.status === 401) {
      whenRefused(problem);
    }
    throw problem;
  }
  return response;
}

/**
 * Returns the answer's document.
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
 * Sends a document and returns the answer's document; null if it has none.
 *
 * @param {string} method
 * @param {string} path
 * @param {Object=} json
 * @return {!Promise<?>}
 */
export async function change(method, path, json) {
  const response = await send(method, path, { json });
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

/** Joins parts to a path, each encoded. */
export function pathOf(...parts) {
  return '/' + parts.map(encodeURIComponent).join('/');
}
