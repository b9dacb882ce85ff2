/** Skips one event for a consumer group. A committed offset covers all earlier events, so only the group's next event can be skipped. */

import { get, getAll, pathOf, sendJson } from './api.js';
import { Confirmation, planned, useConfirmation } from './confirmation.js';
import { pluralize } from './format.js';
import { failedEventName } from './group-failures.js';
import { NO_POLLING, useLive } from './live.js';
import { h, useState } from './preact.js';
import { ActiveMembersWarning } from './reset.js';
import { link, useRoute } from './route.js';
import { Field, Loaded, Notice } from './ui.js';

/**
 * Returns the group's members, and the reason why this event cannot be skipped individually (null if it can).
 *
 * @param {{cluster: string, topic: string, group: string, event: !EventDocument}} skip
 * @param {!AbortSignal=} signal
 */
async function checkSkip({ cluster, topic, group, event: { partition, offset } }, signal) {
  const { members, partitions } = await get(pathOf('group', group), { cluster }, signal);
  const progress = partitions.find((each) => each.topic === topic && each.partition === partition);
  if (progress?.lag === null) {
    return { members, blockedReason: `${group} has no committed offset in this partition, so its next event is unknown.` };
  }
  // The next event may be past the committed offset, because retention and compaction leave gaps.
  const start = progress ? { offset: progress.last_stable_offset - progress.lag } : { from: 'earliest' };
  const { events } = await get('/events', { cluster, topic, partition, ...start, max_events: 1 }, signal);
  const next = events[0]?.offset ?? Infinity;
  if (next > offset) {
    return { members, blockedReason: `${group} is already past this event.` };
  }
  const failed = partitions.find((each) => each.failure);
  if (failed) {
    return { members, blockedReason: `${group} has failed on ${failedEventName(failed)}. Skip that event on the group’s page.` };
  }
  const earlier = `${group} continues at offset ${next}. Skipping this event would also skip up to ${pluralize(offset - next, 'earlier event')}.`;
  return { members, blockedReason: next < offset ? earlier : null };
}

/** Prompts for a group, and enables the action if no other event would be skipped. */
export function Skip({ cluster, topic, event }) {
  const [group, setGroup] = useState(useRoute().query.group ?? '');
  const live = useLive((signal) => getAll('/group', 'groups', { cluster, topic }, signal), [cluster, topic], NO_POLLING);
  return h(Loaded, { live }, ({ groups }) => [
    h(Field, {
      label: 'Group',
      options: [{ value: '', label: groups.length ? 'Choose a group' : 'No group reads this topic' }, ...groups.map((each) => each.group)],
      value: group,
      onInput: setGroup,
    }),
    group && h(SkipFor, { key: group, cluster, topic, group, event }),
  ]);
}

function SkipFor(skip) {
  const [isDone, setDone] = useState(false);
  const live = useLive((signal) => checkSkip(skip, signal), [], 2000);
  const toGroup = h('a', { href: link(['group', skip.cluster, skip.group]) }, 'Open the group');
  if (isDone) {
    return h(Notice, null, `Skipped 1 event. You can start the consumers of ${skip.group} again. `, toGroup);
  }
  return h(Loaded, { live }, ({ members, blockedReason }) =>
    h(
      ConfirmSkip,
      { skip, isBlocked: blockedReason !== null || members.some((member) => member.active), onDone: () => setDone(true) },
      blockedReason ? h(Notice, { tone: 'warning' }, `${blockedReason} `, toGroup) : h(ActiveMembersWarning, { members }),
    ),
  );
}

/** `children` say why the skip `isBlocked`. */
function ConfirmSkip({ skip, isBlocked, onDone, children }) {
  const { cluster, topic, group, event } = skip;
  const offsets = [{ partition: event.partition, offset: event.offset + 1 }];
  const { plan, perform } = planned((guard) => sendJson('POST', '/offset', { cluster, group, topic, offsets, ...guard }), onDone);
  const confirmation = useConfirmation({
    inputs: isBlocked,
    plan: isBlocked ? undefined : () => plan({}),
    perform: async (guard) => {
      const { blockedReason } = await checkSkip(skip); // the committed offset may have changed since the last poll
      if (blockedReason) {
        throw new Error(blockedReason);
      }
      await perform({}, guard);
    },
    isPlannedAtOnce: true,
  });
  const hasGap = confirmation.plan?.consequences.some(({ count }) => count > 1);
  return h(
    Confirmation,
    { confirmation, submitLabel: 'Skip this event', isDisabled: isBlocked },
    children,
    !isBlocked && [
      h(
        'p',
        null,
        `${group} will continue at offset ${event.offset + 1} of partition ${event.partition}. No other event is skipped.`,
        hasGap && ' The count below includes offsets that have no event.',
      ),
      h('p', null, 'No consumer has reported a failure of this event. Check your application’s log before you skip it.'),
    ],
  );
}
