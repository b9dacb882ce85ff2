/** Shows the events on which a group's consumers have reported failures, and skips one of them. */

import { pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { number, pluralize } from './format.js';
import { canOperate } from './permissions.js';
import { h } from './preact.js';
import { link } from './route.js';
import { PropertyList, RelativeTime, Section } from './ui.js';

/** Returns the link to an event of one of a group's partitions. */
export function linkToEvent(cluster, { topic, partition }, offset, query = {}) {
  return link(['topic', cluster, topic], { partition, offset, event: `${partition}-${offset}`, ...query });
}

/** Names the failed event of a partition. */
export function failedEventName({ topic, partition, failure }) {
  return `offset ${failure.offset} of ${topic}, partition ${partition}`;
}

/** Lists the failed events of a group. Renders nothing if there are none. */
export function Failures({ group, onSkipped }) {
  const commands = useCommands(onSkipped);
  const blocked = group.partitions.filter((each) => each.failure);
  return [
    commands.output,
    blocked.length > 0 &&
      h(
        Section,
        { title: blocked.length === 1 ? 'Failed event' : 'Failed events' },
        blocked.map((progress) => h(Failure, { key: failedEventName(progress), group, progress, commands })),
      ),
  ];
}

function Failure({ group, progress, commands }) {
  const { offset, error, count, first_at: firstAt, last_at: lastAt } = progress.failure;
  // The events at the committed offset may have been deleted.
  const next = progress.last_stable_offset - progress.lag;
  const name = failedEventName(progress);
  return h(
    'div',
    { class: 'card failure' },
    h(PropertyList, {
      items: [
        ['Event', h('a', { href: linkToEvent(group.cluster, progress, offset) }, name)],
        ['Error', error === null ? 'Shown only with permission to consume this topic.' : h('strong', { class: 'failed' }, error)],
        ['Failures', [number(count), ', first ', h(RelativeTime, { at: firstAt }), ', last ', h(RelativeTime, { at: lastAt })]],
      ],
    }),
    next < offset
      ? h(
          'p',
          { class: 'hint' },
          `The group continues at offset ${next}, so a skip would also lose up to ${pluralize(offset - next, 'earlier event')}. `,
          'Run the consumer with one event per page until it fails again.',
        )
      : canOperate() && commands.button('Skip this event…', skipCommand(group, progress), { 'aria-label': `Skip this event: ${name}` }),
  );
}

function skipCommand({ cluster, group }, progress) {
  const { topic, partition, failure } = progress;
  const request = (guard) =>
    sendJson('POST', pathOf('group', group, 'skip'), { cluster, topic, partition, offset: failure.offset, ...guard });
  return {
    title: 'Skip the failed event',
    text: [
      `Group ${group} will not process ${failedEventName(progress)}. The event stays in its topic, and no other is skipped. `,
      'If the cause is not the event itself, such as a database that is down, repair that instead.',
    ],
    submitLabel: 'Skip 1 event',
    kind: 'danger',
    ...planned(request, () => `Skipped ${failedEventName(progress)}.`),
  };
}
