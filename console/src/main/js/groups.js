/** Consumer group lists, with the most urgent groups first. */

import { getAll } from './api.js';
import { age, number } from './format.js';
import { useLive } from './live.js';
import { noneYet } from './permissions.js';
import { h } from './preact.js';
import { Problems, useProblemCodes } from './problems.js';
import { link, useRoute } from './route.js';
import { clusterColumn, Table } from './table.js';
import { Badge, Loaded, QueryCheckbox, View } from './ui.js';

/**
 * Returns the status badge of a group.
 *
 * @param {{problem: ?string, active_members: number, lag: ?number, recent_lags: !Array<number>}} group see `useProblemCodes` for `problem`
 * @return {{tone: string, text: string}}
 */
export function groupStatus({ problem, active_members: members, lag, recent_lags: recent }) {
  if (problem === 'group_blocked') {
    return { tone: 'error', text: 'Blocked' };
  }
  if (members === 0) {
    return { tone: 'idle', text: 'No consumers' };
  }
  if (problem === 'group_lagging') {
    const growth = lag - (recent[Math.floor(recent.length / 2)] ?? lag);
    return { tone: 'warning', text: growth > 0 ? 'Falling behind' : growth < 0 ? 'Catching up' : 'Behind' };
  }
  // That the server reports no problem does not yet show that a group keeps up.
  return problem === null && lag === 0 ? { tone: 'good', text: 'Keeping up' } : { tone: 'idle', text: 'Reading' };
}

/** Adds its `problem` to each group, and sorts them: blocked groups, lagging ones, other active ones, and those without consumers. */
export function byUrgency(groups, problemOf) {
  const rank = (group) => ({ error: 0, warning: 1 })[groupStatus(group).tone] ?? (group.active_members > 0 ? 2 : 3);
  return groups
    .map((group) => ({ ...group, problem: problemOf(group.cluster, group.group) }))
    .sort((one, other) => rank(one) - rank(other) || other.lag - one.lag);
}

/** A sparkline of the recent lag, on a zero-based scale. */
function Trend({ group }) {
  const lags = group.recent_lags;
  const highest = Math.max(100, ...lags); // a minimum scale keeps a small lag from looking like a spike
  const points = lags.map((lag, index) => `${(64 * index) / (lags.length - 1)},${18 - (16 * lag) / highest}`).join(' ');
  const label = `from ${number(lags[0])} to ${number(lags[lags.length - 1])}`;
  return (
    lags.length > 1 && h('svg', { class: `trend ${groupStatus(group).tone}`, role: 'img', 'aria-label': label }, h('polyline', { points }))
  );
}

/** The columns common to all group lists. */
export const GROUP_COLUMNS = [
  {
    name: 'group',
    value: (group) => group.group,
    show: (group) => h('a', { href: link(['group', group.cluster, group.group]) }, group.group),
  },
  { name: 'status', value: (group) => groupStatus(group).text, show: (group) => h(Badge, groupStatus(group)) },
  {
    name: 'lag',
    isNumber: true,
    value: (group) => group.lag,
    show: (group) => h('span', { class: group.active_members ? '' : 'muted' }, number(group.lag)),
  },
  {
    name: 'trend',
    isMinor: true,
    value: (group) => group.lag - (group.recent_lags[0] ?? group.lag),
    show: (group) => group.active_members > 0 && h(Trend, { group }),
  },
];

const DETAILS = [
  {
    name: 'age',
    title: 'behind by',
    isNumber: true,
    isMinor: true,
    value: (group) => group.lag_ms,
    show: (group) => age(group.lag_ms || null),
  },
  { name: 'members', isNumber: true, isMinor: true, value: (group) => group.active_members },
  {
    name: 'idle',
    title: 'last active',
    isMinor: true,
    value: (group) => group.idle_ms,
    show: (group) => (group.idle_ms ? `${age(group.idle_ms)} ago` : 'now'),
  },
  { name: 'topics', isMinor: true, value: (group) => group.topics.join(', ') },
];

/** The view of all groups. */
export function Groups() {
  const { cluster = '' } = useRoute().query;
  const actions = h('a', { href: link(['consumers']) }, 'All consumers');
  const title = cluster ? `Groups of ${cluster}` : 'Groups';
  return h(View, { title, actions }, h(Problems, { cluster, type: 'group' }), h(GroupList, { cluster }));
}

/** Lists the groups of one or all clusters. With `topic`, lists only the groups that consume it, with their lag in that topic. */
export function GroupList({ cluster, topic = '' }) {
  const { all = '' } = useRoute().query;
  const live = useLive((signal) => getAll('/group', 'groups', { cluster, topic, all, view: 'summary' }, signal), [cluster, topic, all]);
  const problemOf = useProblemCodes({ cluster, type: 'group' });
  return h(Loaded, { live }, ({ groups }) =>
    h(
      Table,
      {
        label: 'Groups',
        columns: [...GROUP_COLUMNS, ...DETAILS.filter(({ name }) => !topic || name !== 'topics'), ...clusterColumn(groups)],
        rows: byUrgency(groups, problemOf),
        keyOf: (group) => `${group.cluster}/${group.group}`,
        search: (group) => `${group.group} ${group.topics.join(' ')}`,
        empty: noneYet('consumer groups', 'A group is created when its first consumer joins.'),
      },
      h(QueryCheckbox, { label: 'Show inactive consumers that never committed', name: 'all' }),
    ),
  );
}
