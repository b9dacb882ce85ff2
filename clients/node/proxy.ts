// Forward proxies. Node's `fetch` ignores their environment variables, so those requests use undici, which is loaded only then.

export type Fetch = (url: string, request: RequestInit) => Promise<Response>;

const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/;

/** Limits how long an abandoned `CONNECT` keeps the process alive. It equals undici's timeout for other connections. */
const TUNNEL_TIMEOUT_MS = 10_000;

/** They belong to the process, so that short-lived clients share connections. */
const fetchesByProxy = new Map<string, Promise<Fetch>>();

/**
 * Returns the proxy that the environment sets for a URL.
 *
 * @throws TypeError if its variable is malformed
 */
export function proxyFor(url: URL): URL | undefined {
  // The `fetch` of these runtimes follows the variables.
  if ('Bun' in globalThis || 'Deno' in globalThis) return undefined;
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = variable(name);
  if (!value || LOOPBACK.test(url.hostname) || isExcluded(url)) return undefined;
  const proxy = value.includes('://') ? value : `http://${value}`;
  // The message omits the value, which may contain a password.
  if (!/^https?:/i.test(proxy) || !URL.canParse(proxy)) throw new TypeError(`${name} must look like http://HOST:PORT.`);
  return new URL(proxy);
}

/** Returns a `fetch` that sends its requests through a proxy. */
export function fetchThrough(proxy: URL): Promise<Fetch> {
  if (!fetchesByProxy.has(proxy.href)) fetchesByProxy.set(proxy.href, createFetch(proxy));
  return fetchesByProxy.get(proxy.href)!;
}

async function createFetch(proxy: URL): Promise<Fetch> {
  const { fetch, Pool, ProxyAgent } = await import('undici');
  const dispatcher = new ProxyAgent({
    uri: proxy.href,
    // Many proxies allow `CONNECT` only for https.
    proxyTunnel: false,
    clientFactory: (origin, options) => new Pool(origin, { ...options, headersTimeout: TUNNEL_TIMEOUT_MS }),
  });
  return (url, request) => fetch(url, { ...(request as object), dispatcher }) as Promise<unknown> as Promise<Response>;
}

/** An entry of `NO_PROXY` is `*`, or a host with an optional port. A name also matches its subdomains. */
function isExcluded({ hostname, port, protocol }: URL): boolean {
  const hostAndPort = `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
  return variable('NO_PROXY')
    .toLowerCase()
    .split(/[\s,]+/)
    .map((entry) => entry.replace(/^\*?\./, ''))
    .some((entry) => entry === '*' || `[${entry}]` === hostname || [hostname, hostAndPort].some((name) => isInDomain(name, entry)));
}

function isInDomain(name: string, domain: string): boolean {
  return domain !== '' && `.${name}`.endsWith(`.${domain}`);
}

function variable(name: string): string {
  const variables = globalThis.process?.env ?? {};
  return (variables[name.toLowerCase()] ?? variables[name] ?? '').trim();
}
