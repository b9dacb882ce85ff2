/** Shared UI components. */

import { age, capitalize, msSince, timeToSecond } from './format.js';
import { h, useEffect, useId, useLayoutEffect, useRef, useState } from './preact.js';
import { link, updateQuery, useRoute } from './route.js';

/** True until the first view is mounted. On page load, focus stays at the top of the page instead of moving to the heading. */
let isFirstView = true;

/** A view with a heading, a status badge and actions. The heading receives focus if navigation removed the focused element. */
export function View({ title, status, actions, children }) {
  const heading = useRef(null);
  useEffect(() => {
    document.title = `${title} · Ottla`;
  }, [title]);
  useEffect(() => {
    if (!isFirstView && document.activeElement === document.body) {
      heading.current.focus();
    }
    scrollTo(0, 0);
    isFirstView = false;
  }, []);
  return h(
    'main',
    { id: 'view', tabIndex: -1 },
    h(
      'header',
      { class: 'title' },
      h('h1', { ref: heading, tabIndex: -1 }, title),
      status,
      actions && h('div', { class: 'actions' }, actions),
    ),
    children,
  );
}

/**
 * Tab navigation, with the current tab marked.
 *
 * @param {{label: string, base: !Array<string>, tabs: !Array<!Array<string>>, current: string}} properties
 *   each tab is a pair of its last path segment (empty for the first tab) and its title
 */
export function Tabs({ label, base, tabs, current }) {
  const linkTo = ([path, title]) =>
    h('a', { key: path, href: link([...base, ...(path ? [path] : [])]), 'aria-current': path === current ? 'page' : undefined }, title);
  return [
    h('nav', { class: 'tabs', 'aria-label': label }, tabs.map(linkTo)),
    !tabs.some(([path]) => path === current) && h('p', { class: 'empty' }, 'This tab does not exist, or is not available to you.'),
  ];
}

/** A section of a view, with a heading. */
export function Section({ title, actions, children }) {
  const id = useId();
  return h(
    'section',
    { 'aria-labelledby': id },
    h('header', { class: 'title' }, h('h2', { id }, title), actions && h('div', { class: 'actions' }, actions)),
    children,
  );
}

const ICONS = {
  overview: 'M3 13h4l3-8 4 14 3-6h4',
  cluster: 'M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4',
  schemas: 'M9 4H7v6l-3 2 3 2v6h2M15 4h2v6l3 2-3 2v6h-2',
  topics: 'M4 5h16v5H4zM4 14h16v5H4z',
  groups: 'M3 12h7M10 12l4-6h7M10 12h11M10 12l4 6h7',
  queues: 'M4 7v10M9 7v10M13 12h8M17 8l4 4-4 4',
  schedules: 'M4 6h16v14H4zM4 11h16M8 3v5M16 3v5',
  webhooks: 'M21 3L10 14M21 3l-7 18-4-7-7-4z',
  backups: 'M4 12a8 8 0 1 0 2.5-5.8L4 8.5M4 4v4.5h4.5M12 8v4l3 2',
  access: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  api: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
  good: 'M6 13l4 4 8-9',
  warning: 'M12 6v7M12 18v.1',
  error: 'M7 7l10 10M17 7L7 17',
  idle: 'M9 7v10M15 7v10',
  info: 'M12 6v.1M12 11v7',
};

/** A decorative icon. */
export function Icon({ name }) {
  return h('svg', { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': true }, h('path', { d: ICONS[name] }));
}

/** A short status label. `tone` is `good`, `warning`, `error`, `active`, `idle` or a broker state. */
export function Badge({ tone, text }) {
  return h('span', { class: `badge ${tone}` }, text);
}

/** A health message at the top of a view. `tone` is `good`, `warning`, `error` or `idle`. */
export function HealthStatus({ tone, children }) {
  return h('p', { class: `health ${tone}`, role: 'status' }, h(Icon, { name: tone }), children);
}

/** The key statistics of a view, each with a name, a value and an optional unit. */
export function Stats({ stats }) {
  return h(
    'dl',
    { class: 'stats' },
    stats.map(([name, value, unit]) =>
      h('div', { key: name }, h('dt', null, name), h('dd', null, value, unit && [' ', h('small', null, unit)])),
    ),
  );
}

/** A message. `tone` is `error`, `warning`, `idle` or `info`. */
export function Notice({ tone = 'info', children }) {
  return h('p', { class: `notice ${tone}`, role: tone === 'error' ? 'alert' : 'status' }, children);
}

/** An error message with an optional retry button. Renders nothing if `problem` is null. */
export function ErrorNotice({ problem, retry }) {
  useLayoutEffect(() => {
    if (problem && retry) {
      hideRepeatedErrors();
      return () => queueMicrotask(hideRepeatedErrors);
    }
  }, [problem?.message]);
  return (
    problem &&
    h(
      Notice,
      { tone: 'error' },
      capitalize(problem.message),
      problem.code && h('code', null, problem.code),
      retry && h('button', { type: 'button', class: 'retry', onClick: retry }, 'Try again'),
    )
  );
}

/** In an outage, all polls of a view fail alike. Only the topmost says so. */
function hideRepeatedErrors() {
  const seen = new Set();
  for (const notice of document.querySelectorAll('.notice:has(> .retry):not(dialog *)')) {
    notice.toggleAttribute('hidden', seen.has(notice.textContent));
    seen.add(notice.textContent);
  }
}

/**
 * Renders the result of `useLive`, including its loading and error states, and says if it is stale.
 *
 * @param {{live: {value: ?, loadedAt: ?number, problem: ?, isLoading: boolean, reload: function(): void}, children: function(?): ?}}
 *   properties
 */
export function Loaded({ live, children }) {
  const { value, problem } = live;
  if (problem?.status === 403) {
    return h('p', { class: 'empty' }, 'Your permissions do not cover this.');
  }
  return [
    h(ErrorNotice, { problem, retry: live.reload }),
    problem && value !== null && h('p', { class: 'hint stale' }, `Stale: what follows is from ${timeToSecond(live.loadedAt)}.`),
    value !== null ? children(value) : live.isLoading && h('p', { class: 'loading', role: 'status' }, 'Loading…'),
  ];
}

/** Like `Loaded`, but says which role is missing on 403. */
export function AdminOnly({ live, children }) {
  return live.problem?.status === 403 ? h('p', { class: 'empty' }, 'Administrator access is required.') : h(Loaded, { live }, children);
}

/** Like `Loaded`, for a part of a view that is left out if the user may not see it. */
export function IfPermitted({ live, children }) {
  return live.problem?.status !== 403 && h(Loaded, { live }, children);
}

/** A modal dialog. Escape closes it, and focus returns to the previously focused element. */
export function Dialog({ title, onClose, isWide, children }) {
  const element = useRef(null);
  const isUnmounted = useRef(false);
  const id = useId();
  // The cleanup of any other effect runs only after the dialog has been removed.
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog.showModal();
    dialog.querySelector('input, select, textarea')?.focus();
    return () => {
      isUnmounted.current = true;
      dialog.close(); // removing a dialog without closing it does not restore focus
    };
  }, []);
  return h(
    'dialog',
    { ref: element, onClose: () => !isUnmounted.current && onClose(), class: isWide ? 'wide' : '', 'aria-labelledby': id },
    h(
      'header',
      { class: 'title' },
      h('h2', { id }, title),
      h('button', { type: 'button', class: 'plain', 'aria-label': 'Close', onClick: onClose }, '✕'),
    ),
    children,
  );
}

/** A labelled input. `options` makes it a select, and `rows` a textarea. `isCompact` shows the label as a placeholder. */
export function Field({ label, hint, error, isCompact, options, rows, value, onInput, inputRef, ...rest }) {
  const id = useId();
  const common = {
    id,
    ref: inputRef,
    value,
    onInput: (event) => onInput(event.target.value),
    'aria-describedby': hint ? `${id}-hint` : undefined,
    'aria-invalid': Boolean(error),
    ...rest,
  };
  const input = options
    ? h(
        'select',
        common,
        options.map((option) => h('option', { value: option.value ?? option, key: option.value ?? option }, option.label ?? option)),
      )
    : h(rows ? 'textarea' : 'input', {
        spellcheck: false,
        autocomplete: 'off',
        placeholder: isCompact ? label : undefined,
        ...common,
        ...(rows ? { rows } : {}),
      });
  return h(
    'div',
    { class: 'field' },
    h('label', { for: id, class: isCompact ? 'visually-hidden' : '' }, label),
    input,
    hint && h('small', { id: `${id}-hint` }, hint),
    error && h(Notice, { tone: 'error' }, error),
  );
}

/** A number input with a checkbox, labelled `unlimited`, that sets the value to -1. */
export function LimitField({ unlimited, value, onInput, ...rest }) {
  const isOff = value === '-1';
  return h(
    'div',
    { class: 'limit' },
    h(Field, { type: 'number', min: 0, disabled: isOff, value: isOff ? '' : value, onInput, ...rest }),
    h(Checkbox, { label: unlimited, checked: isOff, onInput: (checked) => onInput(checked ? '-1' : '') }),
  );
}

/** A labelled checkbox. */
export function Checkbox({ label, checked, onInput, ...rest }) {
  const id = useId();
  return h(
    'div',
    { class: 'check' },
    h('input', { id, type: 'checkbox', checked, onInput: (event) => onInput(event.target.checked), ...rest }),
    h('label', { for: id }, label),
  );
}

/** A checkbox that is stored in the URL parameter `name`. */
export function QueryCheckbox({ label, name }) {
  const { query } = useRoute();
  return h(Checkbox, { label, checked: query[name] === 'true', onInput: (checked) => updateQuery({ [name]: checked ? 'true' : '' }) });
}

/**
 * Holds the texts of a form's inputs by name. `bind(name)` returns the properties that connect a `Field` to one of them.
 *
 * @param {!Object|function(): !Object} initial
 * @return {{fields: ?, setFields: function(!Object): void, bind: function(string): !Object}}
 */
export function useFields(initial) {
  const [fields, setFields] = useState(initial);
  const bind = (name) => ({ value: fields[name], onInput: (value) => setFields({ ...fields, [name]: value }) });
  return { fields, setFields, bind };
}

/**
 * A form with a submit button and an error message.
 *
 * @param {{submitLabel: string, run: function(): void, state: {isRunning: boolean, problem: ?}, isDisabled: (boolean|undefined),
 *   kind: (string|undefined), alternative: ?, children: ?}} properties `alternative` is a further button
 */
export function Form({ submitLabel, run, state, isDisabled, kind = '', alternative, children }) {
  const submit = (event) => {
    event.preventDefault();
    if (!state.isRunning) {
      run();
    }
  };
  // A disabled button would lose the focus while it works.
  const button = { type: 'submit', class: `main ${kind}`, disabled: isDisabled, 'aria-disabled': state.isRunning };
  return h(
    'form',
    { onSubmit: submit },
    children,
    h(ErrorNotice, { problem: state.problem }),
    h('div', { class: 'actions' }, h('button', button, state.isRunning ? 'Working…' : submitLabel), alternative),
  );
}

/** A time such as “5 min ago” or “in 3 days”, with the exact time as a tooltip. `at` is in epoch milliseconds or ISO 8601, or missing. */
export function RelativeTime({ at }) {
  const ms = msSince(at);
  if (ms === null) {
    return '–';
  }
  const text = ms > 0 ? `${age(ms)} ago` : `in ${age(-ms)}`;
  return h('span', { title: timeToSecond(at) }, Math.abs(ms) < 1000 ? 'now' : text);
}

/** A list of name-value pairs. */
export function PropertyList({ items }) {
  return h(
    'dl',
    { class: 'facts' },
    items.filter(Boolean).map(([name, value]) => h('div', { key: name }, h('dt', null, name), h('dd', null, value))),
  );
}

/** A `PropertyList` in a card. */
export function PropertyCard({ items }) {
  return h('div', { class: 'card' }, h(PropertyList, { items }));
}

/** A button that copies text to the clipboard and shows a brief confirmation. */
export function CopyButton({ text, children, ...rest }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (event) => {
    await copyText(typeof text === 'function' ? text() : text, event.currentTarget);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  return h('button', { type: 'button', onClick: copy, ...rest }, isCopied ? 'Copied' : children);
}

/** Browsers have `navigator.clipboard` only with HTTPS or on localhost. Elsewhere, they copy only a selection. */
async function copyText(text, button) {
  if (navigator.clipboard) {
    return navigator.clipboard.writeText(text);
  }
  const input = document.createElement('textarea');
  input.className = 'visually-hidden';
  input.value = text;
  button.after(input); // outside an open dialog, it could not be selected
  input.select();
  const isCopied = document.execCommand('copy');
  input.remove();
  button.focus();
  if (!isCopied) {
    throw new Error('The browser did not allow copying the text.');
  }
}
