// Single HTTP requests. Node's `fetch` ignores proxies, and cannot abort a connection that is being opened, so Node uses `node:http`.
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import type { Duplex } from 'node:stream';
import { schedule } from './deadline.js';

export type HttpRequest = { method: string; headers: Record<string, string>; body?: string; signal: AbortSignal };

/** A complete response, from Ottla or a gateway. The names of its headers are in lower case. */
export type Reply = {
  status: number;
  headers: { 'content-type'?: string; 'retry-after'?: string };
  text: string;
  /** Whether the request had a trace context when it left. Undefined if the runtime does not tell. */
  wasTraced?: boolean;
};

/** Follows no redirect. An abort of the signal closes the request's connection, in any state. */
type Sender = (url: URL, request: HttpRequest) => Promise<Reply>;

/** The options that an agent gets to open a connection. Node withholds `signal` from it. */
type TunnelOptions = RequestOptions & { servername?: string; tunnel?: { authority: string; signal: AbortSignal } };

const userAgent = (globalThis as { navigator?: { userAgent?: string } }).navigator?.userAgent ?? '';

/** Other runtimes use their own `fetch`, with its rules for proxies. */
export const IS_NODE = Boolean(globalThis.process?.versions?.node) && !/^(Bun|Deno|Cloudflare)/.test(userAgent);

const CONNECT_TIMEOUT_MS = 10_000;

/** The timeout closes only idle connections. It is short, because a gateway may close them at any later time. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 4000, maxFreeSockets: Infinity };

/** They belong to the process, so that short-lived clients share connections. */
const sendersByProxy = new Map<string | undefined, Promise<Sender>>();

/** Returns the function that sends requests directly, or through a forward proxy. */
export async function senderFor(proxy: URL | undefined): Promise<Sender> {
  if (!IS_NODE) return sendWithFetch;
  if (!sendersByProxy.has(proxy?.href)) sendersByProxy.set(proxy?.href, createSender(proxy));
  return sendersByProxy.get(proxy?.href)!;
}

async function sendWithFetch(url: URL, request: HttpRequest): Promise<Reply> {
  const response = await fetch(url, { ...request, redirect: 'manual' });
  return { status: response.status, headers: Object.fromEntries(response.headers), text: await response.text() };
}

async function createSender(proxy: URL | undefined): Promise<Sender> {
  const [http, https, tls] = await Promise.all([import('node:http'), import('node:https'), import('node:tls')]);
  // A proxy's certificate must match its own name, and not the Host header. Only tunnels are reused, because tinyproxy closes other
  // connections without notice.
  const agentOptions = proxy ? { keepAlive: false, servername: serverNameOf(proxy) } : AGENT_OPTIONS;
  const [plainAgent, secureAgent] = [new http.Agent(agentOptions), new https.Agent(agentOptions)];
  const open = (url: URL, options: TunnelOptions) =>
    url.protocol === 'https:'
      ? https.request(url, { agent: secureAgent, ...options })
      : http.request(url, { agent: plainAgent, ...options });
  if (!proxy) return (url, { body, ...options }) => exchange(open(url, options), body);

  const openAtProxy = (host: string, options: RequestOptions) =>
    open(new URL(proxy.origin), { ...options, headers: { ...options.headers, Host: host, ...credentialsOf(proxy) } });
  const tunnelAgent = Object.assign(new https.Agent(AGENT_OPTIONS), {
    createConnection({ host, servername, tunnel }: TunnelOptions, done: (error: Error | null, socket?: Duplex) => void) {
      const { authority, signal } = tunnel!;
      openTunnel(openAtProxy(authority, { method: 'CONNECT', path: authority, signal }))
        .then((socket) => awaitHandshake(tls.connect({ socket, host: host!, servername }), signal))
        .then((socket) => done(null, socket), done);
    },
  });
  return (url, { body, ...options }) => {
    // Many proxies allow `CONNECT` only for https.
    if (url.protocol === 'http:') return exchange(openAtProxy(url.host, { ...options, path: url.href }), body);
    const tunnel = { authority: `${url.hostname}:${url.port || 443}`, signal: options.signal };
    return exchange(open(url, { ...options, agent: tunnelAgent, tunnel }), body);
  };
}

async function exchange(request: ClientRequest, body: string | undefined): Promise<Reply> {
  // Node would send the body of a DELETE without its length.
  if (body !== undefined) request.setHeader('Content-Length', Buffer.byteLength(body));
  request.setHeader('Accept-Encoding', 'gzip');
  request.once('socket', (socket) => {
    if (socket.connecting) socket.once('encrypted' in socket ? 'secureConnect' : 'connect', startConnectTimer(request));
  });
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // Node reports no error if it closes the connection because of a status 101.
    request.on('close', () => reject(new Error('the connection was closed without a response')));
    request.on('response', resolve).on('error', reject).end(body);
  });
  const bytes = await readBody(response);
  const text = String(response.headers['content-encoding'] === 'gzip' && bytes.length > 0 ? await gunzip(bytes) : bytes);
  // A gateway may respond without reading the rest of the body.
  if (!request.writableFinished) request.destroy();
  return { status: response.statusCode!, headers: response.headers, text, wasTraced: request.hasHeader('traceparent') };
}

/** Unlike an iterator, a listener never pauses the socket, so a page arrives in the few turns between handlers. */
function readBody(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  return new Promise((resolve, reject) => {
    response.on('data', (chunk) => chunks.push(chunk)).on('error', reject);
    response.on('end', () => resolve(Buffer.concat(chunks)));
  });
}

async function gunzip(bytes: Buffer): Promise<Buffer> {
  const zlib = await import('node:zlib');
  // Each chunk of the output takes a turn of the event loop.
  const options = { chunkSize: Math.min(Math.max(16 * bytes.length, 16 << 10), 2 << 20) };
  return new Promise((resolve, reject) => zlib.gunzip(bytes, options, (error, result) => (error ? reject(error) : resolve(result))));
}

function openTunnel(request: ClientRequest): Promise<Duplex> {
  startConnectTimer(request);
  return new Promise((resolve, reject) => {
    request.on('error', reject).on('connect', ({ statusCode }, socket) => {
      if (statusCode === 200) return resolve(socket);
      socket.destroy();
      reject(notConnected(`the proxy refused the tunnel with status ${statusCode}`));
    });
    request.end();
  });
}

/** Node fails a request that gets a connected socket with unread bytes, as it may have during a handshake. */
function awaitHandshake(socket: Duplex, signal: AbortSignal): Promise<Duplex> {
  const { promise, resolve, reject } = Promise.withResolvers<Duplex>();
  socket.once('secureConnect', () => resolve(socket)).once('error', reject);
  return promise.finally(schedule(CONNECT_TIMEOUT_MS, signal, () => socket.destroy(notConnected('timed out while connecting'))));
}

/** Returns a function that stops the timer. It also stops when the request ends. */
function startConnectTimer(request: ClientRequest): () => void {
  const timer = setTimeout(() => request.destroy(notConnected('timed out while connecting')), CONNECT_TIMEOUT_MS);
  const stop = () => clearTimeout(timer);
  request.once('close', stop);
  return stop;
}

function notConnected(message: string): Error {
  return Object.assign(new Error(message), { code: 'NOT_CONNECTED' });
}

/** TLS has no server name for an IP address. */
function serverNameOf({ hostname }: URL): string {
  return /^(\[.*|[\d.]+)$/.test(hostname) ? '' : hostname;
}

function credentialsOf({ username, password }: URL): Record<string, string> {
  if (!username) return {};
  return { 'Proxy-Authorization': `Basic ${Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64')}` };
}
