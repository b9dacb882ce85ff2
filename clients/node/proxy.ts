// The choice of a forward proxy, by the usual environment variables.
import { IS_NODE } from './http.js';

const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/;

/**
 * Returns the proxy that the environment sets for a URL.
 *
 * @throws TypeError if its variable is malformed
 */
export function proxyFor(url: URL): URL | undefined {
  if (!IS_NODE) return undefined;
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = variable(name);
  if (!value || LOOPBACK.test(url.hostname) || isExcluded(url)) return undefined;
  const proxy = value.includes('://') ? value : `http://${value}`;
  // The message omits the value, which may contain a password.
  if (!/^https?:/i.test(proxy) || !URL.canParse(proxy)) throw new TypeError(`${name} must look like http://HOST:PORT.`);
  return new URL(proxy);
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
  return (process.env[name.toLowerCase()] ?? process.env[name] ?? '').trim();
}
