/** The backups in the server's bucket: their state and restore points, and the restore of topics. */

import { get, pathOf, Problem, sendJson } from './api.js';
import { AS_LIST, useCommands } from './commands.js';
import { age, bytes, capitalize, msSince, number, pluralize, timeToSecond } from './format.js';
import { useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h } from './preact.js';
import { Problems } from './problems.js';
import { Rows } from './table.js';
import { AS_TIME } from './times.js';
import { Badge, HealthStatus, Loaded, Notice, RelativeTime, Section, Stats, View } from './ui.js';

/** Each listing makes requests to the bucket. */
const LISTING_INTERVAL_MS = 15_000;

const RESTORE_POLL_INTERVAL_MS = 500;

/** The tone and the description of each state. */
const STATES = {
  starting: ['idle', 'The first restore point is being uploaded.'],
  active: ['good', 'Restore points are being written.'],
  failing: ['error', 'The backup is failing, and is being retried.'],
  fenced: ['error', 'The bucket does not match this cluster, so nothing is written.'],
  unknown: ['warning', 'This node does not know the state of the backup.'],
  drill: ['idle', 'The cluster is a test restore, and is not backed up.'],
  detached: ['warning', 'The cluster runs elsewhere, or was lost.'],
  deleted: ['idle', 'The cluster was deleted.'],
  standalone: ['idle', 'This is a one-off backup or a copy.'],
  incomplete: ['warning', 'There is no restore point.'],
  damaged: ['error', 'The newest restore point is damaged.'],
  unsupported: ['warning', 'Another version of Ottla wrote this backup.'],
};

/** The messages for errors that only mean that there is nothing to show. */
const EMPTY_BY_CODE = {
  no_bucket: 'This server has no backup. Start it with --bucket to back up every cluster continuously.',
  forbidden: 'Operator access is required.',
};

const COMMITS_FIELD = {
  name: 'commits',
  label: 'Committed offsets',
  parse: Boolean,
  input: {
    options: [
      { value: '', label: 'Leave them out' },
      { value: 'true', label: 'Restore them for the new name' },
    ],
  },
};

/** Lists the backups, those of this deployment's clusters first. */
export function Backups() {
  const live = useLive((signal) => get('/backup', {}, signal), [], LISTING_INTERVAL_MS);
  const commands = useCommands(live.reload);
  const empty = EMPTY_BY_CODE[live.problem?.code];
  return h(
    View,
    { title: 'Backups' },
    h(Problems, { type: 'backup' }),
    commands.output,
    empty ? h('p', { class: 'empty' }, empty) : h(Loaded, { live }, (listing) => h(Listing, { listing, commands })),
  );
}

/** @param {{listing: !BackupListing, commands: ?}} properties */
function Listing({ listing, commands }) {
  const allDeleted = listing.deleted_topics ?? [];
  const backups = [...listing.clusters].sort((left, right) => Number(isLocal(right)) - Number(isLocal(left)));
  return [
    h('p', { class: 'hint' }, 'Bucket ', h('code', null, listing.bucket)),
    listing.error && h(Notice, { tone: 'error' }, `${capitalize(listing.error)}. This list may be incomplete.`),
    h(RestoreStatus),
    backups.length === 0 && !listing.error && h('p', { class: 'empty' }, 'The bucket has no backups yet.'),
    backups.map((backup) => {
      const deletedTopics = isLocal(backup) ? allDeleted.filter((topic) => topic.cluster === backup.name) : [];
      return h(Backup, { key: backup.id, backup, deletedTopics, isListed: !listing.error, commands });
    }),
  ];
}

/** Returns whether this deployment writes the backup. */
function isLocal(backup) {
  return backup.lag_ms !== null;
}

/** Returns the name that selects a backup even if several clusters have had its name. */
function uniqueName(backup) {
  return `${backup.name}-${backup.id}`;
}

/** Shows the progress of a restore, which continues on the server when the page is left. */
function RestoreStatus() {
  const status = useLive((signal) => get('/restore', {}, signal), [], 2000).value?.restores[0];
  const subject = status?.dry_run ? 'dry run of a restore' : 'restore';
  if (status?.state === 'failed') {
    return h('p', { class: 'hint' }, `The last ${subject} failed: ${status.error.detail}.`);
  }
  const { phase, done_bytes: done, total_bytes: total } = status?.progress ?? {};
  return (
    status?.state === 'running' &&
    h(
      'p',
      { class: 'progress', role: 'status' },
      h('progress', { 'aria-label': 'Restore progress', ...(total > 0 && { value: done, max: total }) }),
      `A ${subject} is running: ${phase}${total > 0 ? `, ${bytes(done)} of ${bytes(total)}` : ''}.`,
    )
  );
}

/** @param {{backup: !BackupEntry, deletedTopics: !Array<!DeletedTopic>, isListed: boolean, commands: ?}} properties */
function Backup({ backup, deletedTopics, isListed, commands }) {
  const [tone, description] = healthOf(backup, isListed);
  const hasPoints = backup.oldest_restore_point !== null;
  const actions = isLocal(backup) &&
    canOperate() && [
      hasPoints && commands.button('Restore a topic', restoreCommand(backup)),
      commands.button('Back up now', backUpCommand(backup), { class: 'main' }),
    ];
  const stats = [
    ['Newest restore point', h(RelativeTime, { at: backup.newest_restore_point })],
    ['Oldest restore point', h(RelativeTime, { at: backup.oldest_restore_point })],
    isLocal(backup) && ['Lag', age(backup.lag_ms)],
    isLocal(backup) && ['Last complete check', backup.checked_at ? h(RelativeTime, { at: backup.checked_at }) : 'none yet'],
  ];
  return h(
    Section,
    { title: isLocal(backup) ? `Cluster ${backup.name}` : `Backup ${uniqueName(backup)}`, actions },
    h(HealthStatus, { tone }, description),
    backup.error && h(Notice, { tone: 'error' }, `${capitalize(backup.error)}.`),
    backup.erasure_warning && h(Notice, { tone: 'warning' }, capitalize(backup.erasure_warning)),
    backup.newest_restore_point && h(Stats, { stats: stats.filter(Boolean) }),
    backup.damage?.length > 0 && h(Damage, { backup }),
    backup.damage === null &&
      h(
        'p',
        { class: 'hint' },
        'This server has not checked the backup for damage. To do that, run ',
        h('code', null, 'ottla backup verify'),
      ),
    hasPoints && h(RestorePoints, { backup, deletedTopics }),
    deletedTopics.length > 0 && h(DeletedTopics, { backup, deletedTopics, commands }),
    hasPoints && backup.state !== 'standalone' && h(Leases, { backup }),
    hasPoints &&
      !isLocal(backup) &&
      h('p', { class: 'hint' }, 'To restore the cluster, run ', h('code', null, `ottla restore ${uniqueName(backup)}`)),
  );
}

function healthOf(backup, isListed) {
  if (backup.state === 'active' && (!isListed || backup.error || backup.damage?.length > 0)) {
    return ['error', 'The backup needs attention.'];
  }
  return STATES[backup.state] ?? ['warning', `The backup is ${backup.state}.`];
}

/** Lists the objects that are known to be damaged, with the events of which they held the only copy. */
function Damage({ backup }) {
  const eventsOf = ({ topic, partition, first_offset: first, last_offset: last }) =>
    first === null ? '–' : `${topic}, partition ${partition}, offsets ${number(first)} to ${number(last)}`;
  const columns = [
    { name: 'damaged object', show: ({ object }) => h('code', null, object) },
    { name: 'reason', show: ({ reason }) => h(Badge, { tone: 'error', text: capitalize(reason) }) },
    { name: 'unavailable events', show: eventsOf },
  ];
  return h(
    'div',
    { class: 'damage' },
    h(Rows, { label: `Damaged objects of ${backup.name}`, columns, rows: backup.damage, keyOf: ({ object }) => object, isShort: true }),
  );
}

/** A time line from the oldest restore point until now, with the range that has restore points, and a mark for each deletion. */
function RestorePoints({ backup, deletedTopics }) {
  const { oldest_restore_point: oldest, newest_restore_point: newest } = backup;
  const spanMs = Math.max(1, msSince(oldest));
  const positionOf = (at) => `${Math.min(100, Math.max(0, 100 * (1 - msSince(at) / spanMs)))}%`;
  const label = `Restore points from ${timeToSecond(oldest)} to ${timeToSecond(newest)}`;
  return h(
    'div',
    { class: 'card restore-points' },
    h(
      'p',
      { class: 'legend' },
      h('span', { class: 'covered' }, 'Restore points'),
      deletedTopics.length > 0 && h('span', { class: 'deletion' }, 'Deleted topics'),
    ),
    h(
      'div',
      { class: 'track', role: 'img', 'aria-label': label },
      h('span', { class: 'covered', title: label, style: { width: positionOf(newest) } }),
      deletedTopics.map(({ name, topic_id: id, deleted_at: at }) =>
        h('span', { key: id, class: 'deletion', title: `${name}, deleted ${timeToSecond(at)}`, style: { left: positionOf(at) } }),
      ),
    ),
    h('p', { class: 'axis' }, h('span', null, timeToSecond(oldest)), h('span', null, 'now')),
  );
}

/** Lists the clusters that hold a lease on the backup, and so keep their segments from being deleted. */
function Leases({ backup }) {
  const name = uniqueName(backup);
  const live = useLive((signal) => get(pathOf('backup', name, 'leases'), {}, signal), [name], LISTING_INTERVAL_MS);
  const leases = /** @type {!Array<!BackupLease>} */ (live.value?.leases ?? []);
  if (live.problem) {
    return h('p', { class: 'hint' }, 'The leases of this backup are unknown.');
  }
  const columns = [
    { name: 'holder', show: ({ holder, local }) => [h('code', null, holder), local && ' (this deployment)'] },
    { name: 'state', show: ({ state }) => h(Badge, { tone: state === 'active' ? 'good' : 'warning', text: capitalize(state) }) },
    { name: 'expires', value: (lease) => timeToSecond(lease.expires_at) },
  ];
  return (
    leases.length > 0 &&
    h(Rows, { label: `Leases of ${backup.name}`, columns, rows: leases, keyOf: ({ holder, state }) => `${holder}/${state}`, isShort: true })
  );
}

function DeletedTopics({ backup, deletedTopics, commands }) {
  const restoreButton = (topic) => commands.button('Restore', undoCommand(backup, topic), { 'aria-label': `Restore ${topic.name}` });
  const columns = [
    { name: 'deleted topic', value: (topic) => topic.name },
    {
      name: 'deleted',
      show: (topic) => [timeToSecond(topic.deleted_at), ' ', h('small', null, h(RelativeTime, { at: topic.deleted_at }))],
    },
    { name: 'id', show: (topic) => h('code', null, topic.topic_id.slice(0, 8)) },
    { name: 'actions', isActions: true, show: (topic) => canOperate() && restoreButton(topic) },
  ];
  return h(Rows, {
    label: `Deleted topics of ${backup.name}`,
    columns,
    rows: deletedTopics,
    keyOf: (topic) => topic.topic_id,
    isShort: true,
  });
}

/**
 * @param {!BackupEntry} backup
 * @param {!DeletedTopic} topic
 */
function undoCommand(backup, topic) {
  const perform = (options) => restore(backup, { topics: [`${topic.name}-${topic.topic_id}`], ...options });
  if (!topic.recreated) {
    return { perform };
  }
  return {
    title: `Restore the deleted topic ${topic.name} of ${backup.name}`,
    text: 'Another topic has its name now. The queues and webhooks that lost jobs with it will also consume the new name.',
    submitLabel: 'Restore',
    fields: [{ name: 'as', label: 'New name', input: { required: true } }, COMMITS_FIELD],
    perform,
  };
}

function backUpCommand(backup) {
  return {
    perform: async () => {
      const point = await sendJson('POST', pathOf('cluster', backup.name, 'backup'), {});
      return `Cluster ${backup.name} is backed up as of ${timeToSecond(point.time)}.`;
    },
  };
}

function restoreCommand(backup) {
  return {
    title: `Restore a topic of ${backup.name}`,
    text: 'An existing topic is never replaced. Under its own name, a topic also gets its offsets and the progress of its queues.',
    submitLabel: 'Restore',
    fields: [
      { name: 'topics', label: 'Topic', ...AS_LIST, input: { required: true } },
      { name: 'at', label: 'Time', ...AS_TIME, input: { hint: 'If it is empty, the last restore point with the topic is used.' } },
      { name: 'as', label: 'New name', input: { hint: 'Required if the topic exists.' } },
      { ...COMMITS_FIELD, isShown: (texts) => texts.as !== '' },
    ],
    perform: (options) => restore(backup, options),
  };
}

/** Waits for the end of a restore, also through an election. Returns its result, or throws its error. */
async function resultOf(started) {
  let status = started;
  while (status.state === 'running') {
    await new Promise((resolve) => setTimeout(resolve, RESTORE_POLL_INTERVAL_MS));
    try {
      status = await get(pathOf('restore', started.id));
    } catch (error) {
      if (error.status !== 0 && !error.document?.retriable) {
        throw error;
      }
    }
  }
  if (status.error) {
    throw new Problem(status.error.status, status.error);
  }
  return status.result;
}

/** @param {!RestoreLoss} loss */
function describeLoss(loss) {
  const { lost_events: events, lost_jobs: jobs } = loss;
  if (events === null || jobs === null) {
    return 'It is unknown how many later events and jobs are missing.';
  }
  return events + jobs === 0
    ? 'No events or jobs are missing.'
    : `Up to ${pluralize(events, 'event')} and ${pluralize(jobs, 'job')} are missing.`;
}

/** Restores topics, and returns a description of the result. */
async function restore(backup, options) {
  const restored = await resultOf(await sendJson('POST', '/restore', { cluster: uniqueName(backup), ...options }));
  const sentence = (names, text) => (names ? ` ${text}: ${names.join(', ')}.` : '');
  return (
    `Restored ${restored.topics.join(', ')} as of ${timeToSecond(restored.time)}` +
    (restored.groups > 0 ? `, with the offsets of ${pluralize(restored.groups, 'group')}.` : '.') +
    ` ${describeLoss(restored)}` +
    (restored.plan?.consequences ?? []).map(({ message }) => ` ${message}`).join('') +
    sentence(restored.restored_queues, 'These queues and webhooks have their progress back') +
    sentence(restored.continued_queues, 'These are newer than the restore point, and skip its events unless they are not due yet') +
    sentence(restored.missing_queues, 'These were deleted, and are not recreated')
  );
}
