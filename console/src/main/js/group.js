/** The consumer group view: members, offsets and lag. */

import { get, pathOf } from './api.js';
import { DeleteSection } from './delete.js';
import { age, memberName, msSince, number, pluralize } from './format.js';
import { Failures, linkToEvent } from './group-failures.js';
import { groupStatus } from './groups.js';
import { useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h, useState } from './preact.js';
import { Problems, useProblemCodes } from './problems.js';
import { ResetDialog } from './reset.js';
import { link, navigate } from './route.js';
import { Rows, Table } from './table.js';
import { GroupProgress } from './traffic.js';
import { Badge, Checkbox, Loaded, Section, Stats, View } from './ui.js';

/** The partition table has a search box only above this row count. */
const SEARCH_THRESHOLD = 12;

/** A group with its lag in each partition. */
export function Group({ cluster, name }) {
  const [isResetting, setResetting] = useState(false);
  const live = useLive((signal) => get(pathOf('group', name), { cluster }, signal), [cluster, name], 2000);
  const failures = live.value?.partitions.filter((each) => each.failure).length;
  const problem = useProblemCodes({ cluster, type: 'group', name }, failures)(cluster, name);
  const statusOf = ({ members, lag }) => groupStatus({ problem, active_members: countActive(members), lag, recent_lags: [] });
  const close = () => {
    setResetting(false);
    live.reload();
  };
  return h(
    View,
    {
      title: `Group ${name}`,
      actions: canOperate() && h('button', { type: 'button', disabled: !live.value, onClick: () => setResetting(true) }, 'Reset offsets'),
    },
    h(Loaded, { live }, (group) => [
      h(Problems, { cluster, type: 'group', name, version: failures }),
      h(Summary, { group, status: statusOf(group) }),
      h(Failures, { group, onSkipped: live.reload }),
      h(GroupProgress, { group, hasProblem: problem !== null }),
      h(Section, { title: 'Members' }, h(Members, { group })),
      h(
        Section,
        { title: 'Partitions' },
        h(Table, {
          label: 'Partitions',
          columns: columnsOf(group),
          rows: group.partitions,
          keyOf,
          defaultSort: '-lag',
          search: group.partitions.length > SEARCH_THRESHOLD ? keyOf : undefined,
          empty: 'This group has not consumed any events yet.',
        }),
      ),
      canOperate() && h(DeleteGroup, { cluster, name }),
      isResetting && h(ResetDialog, { cluster, group, onClose: close }),
    ]),
  );
}

function keyOf({ topic, partition }) {
  return `${topic}/${partition}`;
}

function countActive(members) {
  return members.filter((member) => member.active).length;
}

function Summary({ group, status }) {
  return h(Stats, {
    stats: [
      ['Status', h(Badge, status)],
      group.lag === null ? ['Lag', 'Unknown'] : ['Lag', number(group.lag), group.lag === 1 ? 'event' : 'events'],
      ['Behind by', age(group.lag_ms)],
      ['Active members', countActive(group.members), group.state === 'balancing' && 'rebalancing'],
    ],
  });
}

function columnsOf({ cluster, group, members }) {
  const active = members.filter((member) => member.active);
  const owners = new Map(
    active.flatMap((member) => [...member.assignment, ...member.revoking].map((each) => [keyOf(each), memberName(member)])),
  );
  const next = (each) => (each.lag === null ? null : each.last_stable_offset - each.lag);
  const showLag = (each) => h('span', { 'data-narrow': `at ${number(each.committed)} of ${number(each.end_offset)}` }, number(each.lag));
  const showNext = (each) =>
    each.failure
      ? h('a', { href: linkToEvent(cluster, each, each.failure.offset) }, h(Badge, { tone: 'error', text: 'Failed' }))
      : each.lag > 0 &&
        h('a', { href: linkToEvent(cluster, each, next(each), { group }), 'aria-label': `Open the next event of ${keyOf(each)}` }, 'Open');
  return [
    { name: 'topic', value: (each) => each.topic, show: (each) => h('a', { href: link(['topic', cluster, each.topic]) }, each.topic) },
    { name: 'partition', value: (each) => each.partition },
    { name: 'member', isMinor: true, value: (each) => owners.get(keyOf(each)) ?? '–' },
    { name: 'position', title: 'delivered', isNumber: true, isMinor: true, value: (each) => each.position, format: number },
    { name: 'committed', isNumber: true, isMinor: true, value: (each) => each.committed, format: number },
    { name: 'end', isNumber: true, isMinor: true, value: (each) => each.end_offset, format: number },
    { name: 'lag', isNumber: true, value: (each) => each.lag, show: showLag },
    { name: 'next', title: 'next event', isNumber: true, value: next, show: showNext },
  ];
}

/** Lists the active members by name, and optionally the inactive ones. */
function Members({ group }) {
  const [showsAll, setShowsAll] = useState(false);
  const lags = new Map(group.partitions.map((each) => [keyOf(each), each.lag]));
  const lagOf = ({ assignment }) => {
    const known = assignment.map((each) => lags.get(keyOf(each)) ?? null).filter((lag) => lag !== null);
    return known.length === 0 && assignment.length > 0 ? null : known.reduce((sum, lag) => sum + lag, 0);
  };
  const inactive = group.members.filter((member) => !member.active).length;
  const rows = group.members
    .filter((member) => member.active || showsAll)
    .sort((one, other) => other.active - one.active || memberName(one).localeCompare(memberName(other), 'en', { numeric: true }));
  const columns = [
    { name: 'name', value: memberName },
    { name: 'address', isMinor: true, value: (member) => member.address ?? '–' },
    {
      name: 'state',
      isMinor: true,
      value: (member) => h(Badge, member.active ? { tone: 'good', text: 'Active' } : { tone: 'idle', text: 'Inactive' }),
    },
    { name: 'partitions', isMinor: true, value: (member) => partitionsOf(member) || '–' },
    { name: 'lag', isNumber: true, value: (member) => number(lagOf(member)) },
    { name: 'last seen', isNumber: true, value: (member) => `${age(msSince(member.last_seen_at))} ago` },
  ];
  return [
    h(Rows, { label: 'Members', columns, rows, keyOf: (member) => member.member_id, empty: 'This group has no active member.' }),
    inactive > 0 && h(Checkbox, { label: `Show ${pluralize(inactive, 'inactive member')}`, checked: showsAll, onInput: setShowsAll }),
  ];
}

/** Returns the partitions of a member, such as “orders 0, 1, 2; payments 4”. */
function partitionsOf({ assignment }) {
  const byTopic = new Map();
  for (const { topic, partition } of assignment) {
    byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  }
  return [...byTopic].map(([topic, partitions]) => `${topic} ${partitions.join(', ')}`).join('; ');
}

function DeleteGroup({ cluster, name }) {
  return h(DeleteSection, {
    noun: 'group',
    name,
    path: pathOf('group', name),
    cluster,
    summary: 'Deleting a group deletes its committed offsets. A new consumer then begins at its configured start position.',
    onDeleted: () => navigate(['groups'], { cluster }),
  });
}
