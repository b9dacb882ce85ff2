/** Selects the jobs of one state by conditions in the URL, and changes all of them. */

import { get, pathOf, sendJson } from './api.js';
import { planned } from './confirmation.js';
import { number, pluralize } from './format.js';
import { useLive, useReloadOn } from './live.js';
import { canManage } from './permissions.js';
import { h } from './preact.js';
import { whilePaused } from './queue-limits.js';
import { updateQuery } from './route.js';
import { Rows } from './table.js';
import { Loaded, Notice, Section } from './ui.js';

const CONDITIONS = [
  { name: 'error', label: 'Last error contains' },
  { name: 'key', label: 'Key' },
  { name: 'filter', label: 'Filter', input: { hint: 'An expression, such as value.total > 100.' } },
];

const NO_CONDITIONS = Object.fromEntries(CONDITIONS.map(({ name }) => [name, '']));

const MAX_SHOWN_ERRORS = 20;

const RUN_NOW = {
  label: 'Run',
  resource: 'reschedule',
  fields: { delay_ms: 0 },
  effect: 'The jobs become due at once.',
  submitLabel: 'Run them now',
  done: 'Rescheduled',
};
const CANCEL = {
  label: 'Cancel',
  resource: 'cancel',
  effect: 'The events remain in their topics.',
  submitLabel: 'Cancel permanently',
  kind: 'danger',
  done: 'Cancelled',
};
const REDRIVE = { label: 'Redrive', resource: 'redrive', effect: 'They return to the queue.', submitLabel: 'Redrive now', done: 'Redrove' };
const DISCARD = {
  label: 'Discard',
  resource: 'discard',
  effect: 'The events remain in their topics.',
  submitLabel: 'Discard permanently',
  kind: 'danger',
  done: 'Discarded',
};
const ACTIONS_BY_STATE = {
  ready: [CANCEL],
  scheduled: [RUN_NOW, CANCEL],
  retrying: [RUN_NOW, CANCEL],
  blocked: [CANCEL],
  unscanned: [CANCEL],
  dead: [REDRIVE, DISCARD],
};

/** Returns the API's selector for a state and the conditions in the query of the URL. */
export function selectorOf(state, query) {
  return { state, ...Object.fromEntries(CONDITIONS.filter(({ name }) => query[name]).map(({ name }) => [name, query[name]])) };
}

/** Returns whether a selector has a condition besides the state. */
export function hasConditions(selector) {
  return CONDITIONS.some(({ name }) => name in selector);
}

function describeConditions(selector) {
  return CONDITIONS.filter(({ name }) => name in selector).map(({ name, label }) => [
    `${label}: `,
    h('code', { dir: 'auto' }, selector[name]),
    '. ',
  ]);
}

/** Returns the command that changes the selected jobs. The cursors carry the bound of the confirmation to later pages. */
function changeCommand(queue, action, selector, scope) {
  const noun = selector.state === 'dead' ? 'dead letter' : 'job';
  const request = (fields) =>
    sendJson('POST', pathOf('queue', queue.name, action.resource), { cluster: queue.cluster, ...selector, ...action.fields, ...fields });
  const finish = async (first) => {
    let { count, skipped, next_cursor: cursor } = first;
    while (cursor) {
      const page = await request({ cursor });
      count += page.count;
      skipped += page.skipped;
      cursor = page.next_cursor;
    }
    const rest = skipped > 0 ? ` Skipped ${pluralize(skipped, noun)} whose state did not allow that.` : '';
    const filtered = first.filtered ?? 0;
    const removed = filtered > 0 ? ` The filter removed ${pluralize(filtered, noun)}, which will not run.` : '';
    return `${action.done} ${pluralize(count - filtered, noun)}.${removed}${rest}${action.kind ? '' : whilePaused(queue)}`;
  };
  return {
    title: `${action.label} ${scope} ${noun}s`,
    text: [describeConditions(selector), action.effect, !action.kind && whilePaused(queue)],
    submitLabel: action.submitLabel,
    kind: action.kind,
    canForce: true,
    ...planned(request, finish),
  };
}

/** Returns the buttons that edit the conditions, and that change all selected jobs. */
export function selectionButtons(commands, queue, selector) {
  const scope = hasConditions(selector) ? 'selected' : 'all';
  const actions = queue[selector.state] > 0 && canManage(queue) ? (ACTIONS_BY_STATE[selector.state] ?? []) : [];
  return [
    commands.button('Select', {
      title: 'Select jobs',
      text: 'The list and its buttons then cover only the jobs that meet all these conditions.',
      submitLabel: 'Apply',
      fields: CONDITIONS,
      values: selector,
      perform: async (changes) => {
        updateQuery(changes);
        return '';
      },
    }),
    actions.map((action) => commands.button(`${action.label} ${scope}`, changeCommand(queue, action, selector, scope))),
  ];
}

/** Shows the conditions of a selector, if it has any. */
export function Conditions({ selector }) {
  return (
    hasConditions(selector) &&
    h(
      'p',
      { class: 'hint' },
      describeConditions(selector),
      h('button', { type: 'button', class: 'plain link', onClick: () => updateQuery(NO_CONDITIONS) }, 'Show all'),
    )
  );
}

async function fetchErrors(queue, selector, signal) {
  const counts = new Map();
  let cursor = null;
  do {
    const query = { cluster: queue.cluster, ...selector, view: 'summary', cursor };
    const page = await get(pathOf('queue', queue.name, 'jobs'), query, signal);
    page.errors.forEach(({ error, count }) => counts.set(error, (counts.get(error) ?? 0) + count));
    cursor = page.next_cursor;
  } while (cursor);
  return [...counts].map(([error, count]) => ({ error, count })).sort((a, b) => b.count - a.count);
}

/** Warns if the error of a selector also selects dead letters with other errors, which contain it. */
export function OtherErrors({ queue, selector }) {
  const live = useLive((signal) => fetchErrors(queue, selector, signal), [JSON.stringify(selector), queue.dead], 30_000);
  const others = (live.value ?? []).filter(({ error }) => error !== selector.error);
  const count = others.reduce((sum, group) => sum + group.count, 0);
  return (
    count > 0 &&
    live.value.length > 1 &&
    h(Notice, { tone: 'warning' }, `The selection includes ${pluralize(count, 'dead letter')} with a longer error that contains this one.`)
  );
}

/** Groups the dead letters by their last error. */
export function DeadLettersByError({ queue }) {
  const live = useLive((signal) => fetchErrors(queue, { state: 'dead' }, signal), [], 30_000);
  useReloadOn(live, queue.dead);
  const selectButton = (error) => h('button', { type: 'button', onClick: () => updateQuery({ ...NO_CONDITIONS, error }) }, 'Select these');
  const columns = [
    { name: 'error', isFlexible: true, show: ({ error }) => h('div', { class: 'prose' }, error ?? 'No reason known') },
    { name: 'dead letters', isNumber: true, show: ({ count }) => number(count) },
    { name: 'actions', isActions: true, show: ({ error }) => error && selectButton(error) },
  ];
  return h(
    Section,
    { title: 'Dead letters by error' },
    h(Loaded, { live }, (groups) => [
      h(Rows, {
        label: 'Errors',
        columns,
        rows: groups.slice(0, MAX_SHOWN_ERRORS),
        keyOf: ({ error }) => error ?? '',
        isShort: true,
      }),
      groups.length > MAX_SHOWN_ERRORS &&
        h('p', { class: 'hint' }, `${pluralize(groups.length - MAX_SHOWN_ERRORS, 'rarer error')} not shown.`),
    ]),
  );
}
