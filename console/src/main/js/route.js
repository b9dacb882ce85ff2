/** Client-side routing. The route is stored in the URL fragment, so every view has a shareable link. */

import { useEffect, useState } from './preact.js';

/**
 * @typedef {{path: !Array<string>, query: !Object<string, string>}}
 */
let Route;

/**
 * Parses the current route.
 *
 * @return {Route}
 */
function current() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?');
  return {
    path: path.split('/').filter(Boolean).map(decoded),
    query: Object.fromEntries(new URLSearchParams(query || '')),
  };
}

function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // invalid percent-encoding, such as a lone %
  }
}

/** Returns whether the URL selects UTC instead of local time. */
export function isInUtc() {
  return current().query.utc === 'true';
}

/** Returns the link to a view. Empty parameters are omitted, and the time zone setting is preserved. */
export function link(path, query = {}) {
  const parameters = new URLSearchParams(
    Object.entries({ utc: current().query.utc, ...query }).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  ).toString();
  return '#/' + path.map(encodeURIComponent).join('/') + (parameters ? '?' + parameters : '');
}

/**
 * Navigates to a view.
 *
 * @param {!Array<string>} path
 * @param {!Object<string, string>=} query
 */
export function navigate(path, query) {
  location.hash = link(path, query);
}

/** Updates the current route's parameters without adding a browser history entry. */
export function updateQuery(changes) {
  const { path, query } = current();
  history.replaceState(null, '', link(path, { ...query, ...changes }));
  dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Like `updateQuery`, but adds a history entry. It opens and closes details, so that Back stays in their view. */
export function pushQuery(changes) {
  history.pushState(null, '', location.href);
  updateQuery(changes);
}

/** Returns the current route, and re-renders the component when it changes. */
export function useRoute() {
  const [route, setRoute] = useState(current);
  useEffect(() => {
    const changed = () => setRoute(current());
    addEventListener('hashchange', changed);
    changed(); // the route may have changed since the component was rendered
    return () => removeEventListener('hashchange', changed);
  }, []);
  return route;
}
