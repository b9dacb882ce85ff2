/** Shows the server's list of problems. The console only adds a link to the place where each is cured. */

import { get } from './api.js';
import { number, pluralize } from './format.js';
import { useLive, useReloadOn } from './live.js';
import { h, useState } from './preact.js';
import { link, useRoute } from './route.js';
import { ErrorNotice, HealthStatus, Icon, RelativeTime } from './ui.js';

/** Further problems are shown on request, so that the list does not displace the page. */
const MAX_SHOWN = 5;

const TONES = { error: 'error', warning: 'warning', info: 'idle' };

const FULL_DISK_CODES = ['publishing_rejected', 'disk_full'];
const DISK_CODES = [...FULL_DISK_CODES, 'disk_low'];

/** The types of resources that stop working when a disk of their cluster is full. */
const PUBLISHING_TYPES = ['topic', 'incoming_webhook'];

/** The tab of a queue or webhook on which a problem is cured. */
const TABS = {
  dead_letters: 'dead',
  failing: 'retrying',
  retrying: 'retrying',
  endpoint_down: 'retrying',
  stalled: 'blocked',
  no_topic: 'settings',
};

/** @param {!HealthProblem} problem */
function pathToCure({ code, resource: { type, cluster, name } }) {
  switch (type) {
    case 'cluster':
      return DISK_CODES.includes(code) ? ['disks'] : ['cluster', name];
    case 'backup':
      return ['backups'];
    case 'topic':
      return [type, cluster, name, ...(code === 'erasure_waiting' ? ['erasures'] : [])];
    case 'group':
    case 'schedule':
      return [type, cluster, name];
    case 'queue':
    case 'webhook':
      return [type, cluster, name, ...(TABS[code] ? [TABS[code]] : [])];
    case 'incoming_webhook':
      return ['incoming', cluster, name];
    default:
      return []; // the overview lists the nodes
  }
}

/** Fetches the problems of some resources. Those of one resource that takes new events begin with the full disks of its cluster. */
async function fetchProblems({ cluster, type, name }, signal) {
  const needsDisk = name && PUBLISHING_TYPES.includes(type);
  const [{ problems, total }, ofCluster] = await Promise.all([
    get('/problems', { cluster, type, name }, signal),
    needsDisk ? get('/problems', { cluster, type: 'cluster' }, signal) : { problems: [] },
  ]);
  const fullDisks = ofCluster.problems.filter(({ code }) => FULL_DISK_CODES.includes(code));
  return { problems: [...fullDisks, ...problems], total: fullDisks.length + total };
}

/**
 * Polls the problems of some resources.
 *
 * @param {{cluster: (string|undefined), type: (string|undefined), name: (string|undefined)}} scope the parameters of `GET /problems`
 * @param {?=} version a value that changes with the resource, and then causes an immediate check
 */
function useProblems({ cluster, type, name }, version = null) {
  const live = useLive((signal) => fetchProblems({ cluster, type, name }, signal), [cluster, type, name], 5000);
  useReloadOn(live, version);
  return live;
}

/**
 * Polls the problems of one type of resource, for status badges; see `useProblems`.
 *
 * @return {function(string, string): ?string} maps a cluster and a name to the code of that resource's most urgent problem. If none is
 *   listed, that is null for a complete list, and otherwise `not_checked`
 */
export function useProblemCodes(scope, version = null) {
  const { value, problem: failure } = useProblems(scope, version);
  const problems = (!failure && value?.problems) || [];
  const isComplete = !failure && value?.total === problems.length && problems.every(({ code }) => code !== 'not_checked');
  return (cluster, name) =>
    problems.find(({ resource }) => resource.type === scope.type && resource.cluster === cluster && resource.name === name)?.code ??
    (isComplete ? null : 'not_checked');
}

/**
 * Lists the problems of some resources; see `useProblems`.
 *
 * @param {{cluster: (string|undefined), type: (string|undefined), name: (string|undefined), code: (string|undefined), version: ?,
 *   healthyText: (string|undefined)}} properties `code` omits all other problems. `healthyText` is shown if the latest check found no
 *   error or warning
 */
export function Problems({ cluster, type, name, code, version, healthyText }) {
  const live = useProblems({ cluster, type, name }, version);
  const [showsAll, setShowsAll] = useState(false);
  if (live.problem?.status === 403) {
    return null;
  }
  if (live.problem) {
    return [
      h(HealthStatus, { tone: 'warning' }, 'Problems could not be checked.'),
      healthyText && h(ErrorNotice, { problem: live.problem, retry: live.reload }),
    ];
  }
  if (!live.value) {
    return healthyText && h('p', { class: 'loading', role: 'status' }, 'Checking…');
  }
  const problems = live.value.problems.filter((problem) => !code || problem.code === code);
  const total = code ? problems.length : live.value.total;
  const shown = showsAll ? problems : problems.slice(0, MAX_SHOWN);
  const hidden = problems.length - shown.length;
  return [
    healthyText && problems.every(({ severity }) => severity === 'info') && h(HealthStatus, { tone: 'good' }, healthyText),
    shown.length > 0 &&
      h(
        'ul',
        { class: 'problems', 'aria-label': 'Problems' },
        shown.map((problem) => h(Entry, { key: keyOf(problem), problem })),
      ),
    hidden > 0 &&
      h('button', { type: 'button', class: 'plain link', onClick: () => setShowsAll(true) }, `Show ${pluralize(hidden, 'more problem')}`),
    showsAll &&
      total > problems.length &&
      h('p', { class: 'hint' }, `The server lists the ${problems.length} most urgent of ${number(total)}.`),
  ];
}

/** The summary of a queue, webhook or group changes with its numbers, which must not replace its entry. */
function keyOf({ code, resource: { type, cluster, name }, summary }) {
  return `${cluster}/${['queue', 'webhook', 'group'].includes(type) ? `${type}/${name}/${code}` : summary}`;
}

/** @param {{problem: !HealthProblem}} properties */
function Entry({ problem }) {
  const { severity, summary, since, remedy } = problem;
  const tone = TONES[severity] ?? 'warning';
  const href = link(pathToCure(problem));
  const isCuredHere = href === link(useRoute().path);
  return h(
    'li',
    { class: tone },
    h(Icon, { name: severity === 'info' ? 'info' : tone }),
    h(
      'div',
      { role: tone === 'error' ? 'alert' : 'status' },
      h('span', { class: 'visually-hidden' }, `${severity}: `),
      isCuredHere ? h('strong', null, summary) : h('a', { href }, summary),
      since && h('small', { class: 'muted' }, ' Began ', h(RelativeTime, { at: since }), '.'),
      h('p', null, remedy),
    ),
  );
}
