/** Determines which actions the UI offers, from what the server says that the user may do, and the read-only switch. */

import { get } from './api.js';
import { NO_POLLING, useLive } from './live.js';

const READ_ONLY = 'ottla-read-only';

/** The field `may` of `GET /caller`. Null if it is unknown: everything is then offered, and the server still enforces access. */
let may = null;
let name = '';

/** Loads the user's permissions. */
export async function loadPermissions() {
  try {
    ({ may, name } = await get('/caller'));
  } catch (problem) {
    may = problem.status === 401 ? {} : null;
    name = '';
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

/** Returns whether to offer an action, given its name in `may`. */
export function can(action) {
  return !isReadOnly() && Boolean(may?.[action] ?? may === null);
}

/** Returns whether the user may create, change and delete topics, clusters and groups. */
export function canOperate() {
  return can('operate');
}

/** Returns whether the user may change a queue or webhook with its jobs, or a schedule. */
export function canManage(resource) {
  return !isReadOnly() && resource.may_manage;
}

/**
 * Asks what the user may change in a topic, unless they may change all topics.
 *
 * @return {{canProduce: boolean, canErase: boolean, isLoading: boolean}}
 */
export function useTopicPermissions(cluster, topic) {
  const dependsOnTopic = !canOperate() && (can('produce') || can('erase'));
  const load = async (signal) => dependsOnTopic && (await get('/caller', { cluster, topic }, signal)).may;
  const live = useLive(load, [cluster, topic], NO_POLLING);
  const isLoading = dependsOnTopic && live.isLoading;
  const canHere = (action) => can(action) && !isLoading && live.value?.[action] !== false;
  return { canProduce: canHere('produce'), canErase: canHere('erase'), isLoading };
}

/** Returns the text of an empty list. The server leaves out what the user may not see, so there may be some after all. */
export function noneYet(plural, hint = '') {
  return may?.describe_all === false ? `No ${plural} are visible to you.` : `No ${plural} yet. ${hint}`.trim();
}
