/** Selects the jobs of one state by conditions in the URL, and changes all of them. */

import { get, pathOf, sendJson } from './api.js';
import { number, pluralize } from './format.js';
import { useLive } from './live.js';
import { canManageQueue } from './permissions.js';
import { h, useEffect } from './preact.js';
import { updateQuery } from './route.js';
import { Rows } from './table.js';
import { Loaded, Section } from './ui.js';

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
  effect: 'will be delivered without waiting.',
  submitLabel: 'Run them now',
  done: 'Started',
};
const CANCEL = {
  label: 'Cancel',
  resource: 'cancel',
  effect: 'will not be delivered. The events remain in their topics.',
  submitLabel: 'Cancel permanently',
  kind: 'danger',
  done: 'Cancelled',
};
const REDRIVE = { label: 'Redrive', resource: 'redrive', effect: 'will be delivered again.', submitLabel: 'Redrive now', done: 'Redrove' };
const DISCARD = {
  label: 'Discard',
  resource: 'discard',
  effect: 'will not be redelivered. The events remain in their topics.',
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

/** Sends a change, or its dry run, until it has covered all selected jobs. Returns the totals. */
async function changeAll(queue, action, selector, dry_run) {
  const totals = { count: 0, skipped: 0 };
  let cursor = null;
  do {
    const body = { cluster: queue.cluster, ...selector, ...action.fields, dry_run, cursor };
    const page = await sendJson('POST', pathOf('queue', queue.name, action.resource), body);
    totals.count += page.count;
    totals.skipped += page.skipped;
    cursor = page.next_cursor;
  } while (cursor);
  return totals;
}

/** Counts the selected jobs, and returns the command that changes them. */
async function changeCommand(queue, action, selector, scope) {
  const noun = selector.state === 'dead' ? 'dead letter' : 'job';
  const { count } = await changeAll(queue, action, selector, true);
  if (count === 0) {
    return { perform: async () => `There is no ${noun} to ${action.label.toLowerCase()}.` };
  }
  return {
    title: `${action.label} ${scope} ${noun}s`,
    text: [
      `${pluralize(count, noun)} ${action.effect} `,
      describeConditions(selector),
      'Any that match by the time you confirm are included.',
    ],
    submitLabel: action.submitLabel,
    kind: action.kind,
    perform: async () => {
      const totals = await changeAll(queue, action, selector, false);
      const skipped = totals.skipped > 0 ? ` Skipped ${pluralize(totals.skipped, noun)} whose state did not allow that.` : '';
      return `${action.done} ${pluralize(totals.count, noun)}.${skipped}`;
    },
  };
}

/** Returns the buttons that edit the conditions, and that change all selected jobs. */
export function selectionButtons(commands, queue, selector) {
  const scope = hasConditions(selector) ? 'selected' : 'all';
  const actions = queue[selector.state] > 0 && canManageQueue(queue) ? (ACTIONS_BY_STATE[selector.state] ?? []) : [];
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
    actions.map((action) => commands.button(`${action.label} ${scope}`, () => changeCommand(queue, action, selector, scope))),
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

async function fetchErrors(queue, signal) {
  const counts = new Map();
  let cursor = null;
  do {
    const query = { cluster: queue.cluster, state: 'dead', view: 'summary', cursor };
    const page = await get(pathOf('queue', queue.name, 'jobs'), query, signal);
    page.errors.forEach(({ error, count }) => counts.set(error, (counts.get(error) ?? 0) + count));
    cursor = page.next_cursor;
  } while (cursor);
  return [...counts].map(([error, count]) => ({ error, count })).sort((a, b) => b.count - a.count);
}

/** Selects the dead letters that contain an error, and says how many of them have a longer one. */
function SelectByError({ error, groups }) {
  const more = groups.filter((other) => other.error !== error && other.error?.includes(error)).reduce((sum, { count }) => sum + count, 0);
  return h(
    'button',
    { type: 'button', onClick: () => updateQuery({ ...NO_CONDITIONS, error }) },
    more > 0 ? `Select these and ${number(more)} more` : 'Select these',
  );
}

/** Groups the dead letters by their last error. */
export function DeadLettersByError({ queue }) {
  const live = useLive((signal) => fetchErrors(queue, signal), [], 30_000);
  useEffect(() => {
    if (!live.isLoading) {
      live.reload();
    }
  }, [queue.dead]);
  const columnsFor = (groups) => [
    { name: 'error', isFlexible: true, value: ({ error }) => error ?? 'No reason known' },
    { name: 'dead letters', isNumber: true, show: ({ count }) => number(count) },
    { name: 'actions', isActions: true, show: ({ error }) => error && h(SelectByError, { error, groups }) },
  ];
  return h(
    Section,
    { title: 'Dead letters by error' },
    h(Loaded, { live }, (groups) => [
      h(Rows, {
        label: 'Errors',
        columns: columnsFor(groups),
        rows: groups.slice(0, MAX_SHOWN_ERRORS),
        keyOf: ({ error }) => error ?? '',
        isShort: true,
      }),
      groups.length > MAX_SHOWN_ERRORS &&
        h('p', { class: 'hint' }, `${pluralize(groups.length - MAX_SHOWN_ERRORS, 'rarer error')} not shown.`),
    ]),
  );
}
