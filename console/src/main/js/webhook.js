/** The view of one outgoing webhook. */

import { get, pathOf, sendJson } from './api.js';
import { Attempts } from './attempts.js';
import { useCommands } from './commands.js';
import { number, percent, pluralize } from './format.js';
import { useLive } from './live.js';
import { canManage } from './permissions.js';
import { h, useState } from './preact.js';
import { backlogOf, conditionOf } from './queue-health.js';
import { alter, editCommand, pauseButton, SECRET_FIELD, sourceProperties } from './queue-settings.js';
import { QueueSummary, QueueTabs } from './queue.js';
import { Badge, CopyButton, Loaded, View } from './ui.js';

/** A webhook with its endpoint, attempts, unfinished events and settings. */
export function Webhook({ cluster, name, tab = '' }) {
  const live = useLive((signal) => get(pathOf('webhook', name), { cluster }, signal), [], 2000);
  const commands = useCommands(live.reload);
  const webhook = live.value;
  const buttons = () => [
    pauseButton(commands, webhook),
    commands.button('Edit', editCommand(webhook)),
    commands.button('Send a test', { perform: () => sendTest(webhook) }, { class: 'main' }),
  ];
  return h(
    View,
    {
      title: `Webhook ${name}`,
      status: webhook && h(Badge, conditionOf(webhook)),
      actions: webhook && canManage(webhook) && buttons(),
    },
    commands.output,
    h(Loaded, { live }, () => [
      conditionOf(webhook).name === 'ok' &&
        webhook.last_attempt?.succeeded === false &&
        h('p', { class: 'hint' }, 'No events are being retried, but the latest attempt failed.'),
      h(QueueSummary, { queue: webhook, ...summaryOf(webhook, commands) }),
      h(
        QueueTabs,
        { queue: webhook, tab, firstTabs: [['', 'Attempts']], onChange: live.reload },
        tab === '' && h(Attempts, { webhook, onChange: live.reload }),
      ),
    ]),
  );
}

function summaryOf(webhook, commands) {
  return {
    stats: [
      ['Success rate', percent(webhook.success_rate), webhook.logged_attempts > 0 && `of ${pluralize(webhook.logged_attempts, 'attempt')}`],
      ['Delivered', number(webhook.accepted)],
      ['Backlog', number(backlogOf(webhook))],
      ['Dead letters', number(webhook.dead)],
    ],
    properties: [
      ['URL', webhook.url ? h('code', null, webhook.url) : h('i', null, 'visible only to those who manage this webhook')],
      webhook.secret && [
        'Signing secret',
        h(Secret, { secret: webhook.secret }, canManage(webhook) && commands.button('Rotate', rotateCommand(webhook))),
      ],
      ...sourceProperties(webhook),
    ],
  };
}

/** Sends a test message, and describes the response. Throws an error unless the endpoint accepts it. */
async function sendTest(webhook) {
  const attempt = await sendJson('POST', pathOf('webhook', webhook.name, 'test'), { cluster: webhook.cluster });
  const result = attempt.status === 0 ? attempt.error : `the endpoint returned ${attempt.status} in ${number(attempt.duration_ms)} ms.`;
  if (!attempt.succeeded) {
    throw new Error(`The test failed: ${result}`);
  }
  return `The test succeeded: ${result}`;
}

function rotateCommand(webhook) {
  const perform = async ({ secret }) => {
    // After a lost response, a second rotation would revoke the secret that the endpoint still uses.
    const present = await get(pathOf('webhook', webhook.name), { cluster: webhook.cluster });
    if (present.secret !== webhook.secret) {
      return 'The secret has already been rotated.';
    }
    await alter(webhook, secret ? { secret } : { new_secret: true });
    return 'The secret was rotated.';
  };
  return {
    title: 'Rotate the signing secret',
    text: 'For 24 hours, requests are signed with both the old and the new secret. The endpoint must switch within that time.',
    submitLabel: 'Rotate the secret',
    fields: [SECRET_FIELD],
    perform,
  };
}

/** A secret that is not in the page until the user reveals it. `children` are further buttons. */
function Secret({ secret, children }) {
  const [isRevealed, setRevealed] = useState(false);
  return h(
    'div',
    { class: 'inline' },
    h('code', null, isRevealed ? secret : '••••••••••••'),
    h('button', { type: 'button', onClick: () => setRevealed(!isRevealed) }, isRevealed ? 'Hide' : 'Reveal'),
    h(CopyButton, { text: secret }, 'Copy'),
    children,
  );
}
