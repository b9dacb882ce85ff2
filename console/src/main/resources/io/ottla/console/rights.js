/** What the page offers: no more than its user may do, and nothing that changes anything if the user wants to be safe. */

import { get } from './api.js';

const READ_ONLY = 'ottla-read-only';

let rights = [];
let isOpen = true;
let name = '';

/** Asks the server who the user is. Until then, and if the server cannot tell, everything is offered; the server refuses what is too much. */
export async function learnRights() {
  try {
    const caller = await get('/caller');
    isOpen = caller.authentication === 'none';
    rights = caller.rights;
    name = caller.name ?? '';
  } catch (problem) {
    isOpen = problem.status !== 401;
    rights = [];
    name = '';
  }
}

/** Returns the name by which the server knows the user; empty if it asks nobody. */
export function callerName() {
  return name;
}

/** Returns whether the user has chosen not to change anything in this tab. */
export function isReadOnly() {
  return sessionStorage.getItem(READ_ONLY) === 'true';
}

/** Switches between offering changes and not. */
export function setReadOnly(isOn) {
  sessionStorage.setItem(READ_ONLY, String(isOn));
}

/** Returns whether the user may create, change and delete topics, clusters and groups. */
export function mayOperate() {
  return !isReadOnly() && (isOpen || rights.includes('admin') || rights.includes('operator'));
}

/** Returns whether the user may manage tokens. */
export function mayAdminister() {
  return !isReadOnly() && (isOpen || rights.includes('admin'));
}

/** Returns whether the user may publish to a topic. */
export function mayProduce(cluster, topic) {
  return mayOperate() || (!isReadOnly() && rights.some((right) => right.startsWith('produce:') && covers(right.slice('produce:'.length).split('@')[0], cluster, topic)));
}

/** Returns whether a grant such as `orders-*` or `c1/orders` means this topic. */
function covers(pattern, cluster, topic) {
  const slash = pattern.indexOf('/');
  const ofCluster = slash < 0 ? cluster : pattern.slice(0, slash);
  const name = pattern.slice(slash + 1);
  return ofCluster === cluster && (name.endsWith('*') ? topic.startsWith(name.slice(0, -1)) : name === topic);
}
