/** The commands that lead a new user from an empty server to a first event. */

import { currentToken, isSignedIn } from './api.js';
import { curl, shellQuote, TOKEN_VARIABLE } from './curl.js';
import { canOperate } from './permissions.js';
import { h } from './preact.js';
import { link } from './route.js';
import { Badge, CopyButton, Section } from './ui.js';

const TOPIC = 'hello';

/** The cluster that a new server creates with its first topic. */
const FIRST_CLUSTER = 'main';

/** Returns whether the user can run the commands, and the server has no topic but theirs. */
export function needsFirstEvent(topics) {
  return canOperate() && topics.every(({ name }) => name === TOPIC);
}

/** Lists the commands, and marks those whose effect the server shows. `topics` must satisfy `needsFirstEvent`. */
export function FirstEvent({ clusters, topics: [topic] }) {
  // With other clusters, there may be no default one.
  const inCluster = clusters.every(({ name }) => name === FIRST_CLUSTER) ? {} : { cluster: topic?.cluster ?? clusters[0].name };
  const event = { topic: TOPIC, ...inCluster, key: 'ada', value: { text: 'Hello' } };
  const hasEvents = topic?.events > 0;
  return h(
    Section,
    { title: 'Publish your first event' },
    h(
      'ol',
      { class: 'card steps' },
      isSignedIn() &&
        h(Step, {
          title: 'Set your token',
          command: `export ${TOKEN_VARIABLE}=${shellQuote(currentToken())}`,
          shown: `export ${TOKEN_VARIABLE}=••••••••••••`,
        }),
      h(Step, { title: 'Create a topic', command: curl('/topic', JSON.stringify({ name: TOPIC, ...inCluster })), isDone: Boolean(topic) }),
      h(Step, { title: 'Publish an event', command: curl('/events', JSON.stringify(event)), isDone: hasEvents }),
      h(
        Step,
        { title: 'Read it', command: curl(`/events?${new URLSearchParams({ topic: TOPIC, ...inCluster, partition: 'all' })}`) },
        hasEvents && h('a', { href: link(['topic', topic.cluster, TOPIC]) }, 'Show it in the console'),
      ),
    ),
    h(
      'p',
      { class: 'hint' },
      'Run these commands in a terminal. They are shown until you create another topic.',
      location.protocol === 'https:' && [' If the certificate comes from a private CA, add ', h('kbd', null, '--cacert FILE'), '.'],
    ),
  );
}

/** @param {{title: string, command: string, shown: (string|undefined), isDone: (boolean|undefined), children: ?}} properties */
function Step({ title, command, shown = command, isDone, children }) {
  return h(
    'li',
    null,
    h('div', { class: 'inline' }, h('strong', null, title), isDone && h(Badge, { tone: 'good', text: 'Done' }), children),
    h('div', { class: 'command' }, h('pre', null, shown), h(CopyButton, { text: command, 'aria-description': title }, 'Copy')),
  );
}
