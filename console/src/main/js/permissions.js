/** Determines which actions the UI offers, based on the user's permissions and the read-only switch. */

import { get } from './api.js';

const READ_ONLY = 'ottla-read-only';

let permissions = [];
let isUnrestricted = true;
let name = '';
let owner = '';

/**
 * Loads the user's permissions. Until then, or after a failure other than 401, all actions are offered; the server still enforces access.
 */
export async function loadPermissions() {
  try {
    const principal = await get('/caller');
    isUnrestricted = principal.authentication === 'none';
    permissions = principal.permissions;
    name = principal.name ?? '';
    owner = principal.owner;
  } catch (problem) {
    isUnrestricted = problem.status !== 401;
    permissions = [];
    name = '';
    owner = '';
  }
}

/** Returns the principal's name, or an empty string if it is unknown. */
export function principalName() {
  return name;
}

/** Returns whether read-only mode is enabled in this browser tab. */
export function isReadOnly() {
  return sessionStorage.getItem(READ_ONLY) === 'true';
}

/** Enables or disables read-only mode for this browser tab. */
export function setReadOnly(isOn) {
  sessionStorage.setItem(READ_ONLY, String(isOn));
}

/** Returns whether the user may create, change and delete topics, clusters and groups. */
export function canOperate() {
  return !isReadOnly() && (isUnrestricted || permissions.includes('admin') || permissions.includes('operator'));
}

/** Returns whether the user may change a queue or webhook, and its jobs. The server reveals a webhook's URL only to those who may. */
export function canManageQueue(queue) {
  return canOperate() || (!isReadOnly() && (queue.webhook ? Boolean(queue.url) : queue.owner === owner));
}

/** Returns whether the user may create a queue with some name, which requires a grant that names it. */
export function canCreateQueue() {
  return canOperate() || (!isReadOnly() && permissions.some((grant) => grant.startsWith('consume:') && grant.includes('@')));
}

/** Returns whether the user may create an outgoing webhook with some name. */
export function canCreateWebhook() {
  return canOperate() || (!isReadOnly() && permissions.some((grant) => grant.startsWith('webhook:')));
}

/** Returns whether the user may create a schedule for some topic. */
export function canCreateSchedule() {
  return canOperate() || (!isReadOnly() && permissions.some((grant) => grant.startsWith('produce:')));
}

/** Returns whether the user may change, run and delete a schedule. */
export function canChangeSchedule(schedule) {
  return canOperate() || (schedule.owner === owner && canProduce(schedule.cluster, schedule.topic));
}

/** Returns whether the user may add versions to some subject. */
export function canRegisterSchemas() {
  return canOperate() || (!isReadOnly() && permissions.some((grant) => grant.startsWith('register:')));
}

/** Returns whether the user may manage tokens. */
export function canAdminister() {
  return !isReadOnly() && (isUnrestricted || permissions.includes('admin'));
}

/** Returns whether the user may publish to a topic. */
export function canProduce(cluster, topic) {
  return canChangeTopic('produce:', cluster, topic);
}

/** Returns whether the user may erase the events of keys from a topic. */
export function canErase(cluster, topic) {
  return canChangeTopic('erase:', cluster, topic);
}

function canChangeTopic(prefix, cluster, topic) {
  const covers = (grant) => grant.startsWith(prefix) && matchesTopic(grant.slice(prefix.length).split('@')[0], cluster, topic);
  return canOperate() || (!isReadOnly() && permissions.some(covers));
}

/** Returns whether a grant pattern such as `orders-*` or `c1/orders` matches the topic. */
function matchesTopic(pattern, cluster, topic) {
  const slash = pattern.indexOf('/');
  const grantCluster = slash < 0 ? cluster : pattern.slice(0, slash);
  const name = pattern.slice(slash + 1);
  return grantCluster === cluster && (name.endsWith('*') ? topic.startsWith(name.slice(0, -1)) : name === topic);
}
