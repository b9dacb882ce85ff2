/** The parts that all views are made of. */

import { h, useEffect, useId, useRef, useState } from './preact.js';
import { link } from './route.js';

/** Whether the page shows its first view. Its reader then begins at the top, and not at the heading. */
let isFirst = true;

/** A view with its heading, and buttons beside it. Its heading gets the focus if the link that led here is gone with the last view. */
export function View({ title, actions, children }) {
  const heading = useRef(null);
  useEffect(() => {
    document.title = `${title} · Ottla`;
  }, [title]);
  useEffect(() => {
    if (!isFirst && document.activeElement === document.body) {
      heading.current.focus();
    }
    scrollTo(0, 0);
    isFirst = false;
  }, []);
  return h(
    'main',
    { id: 'view', tabIndex: -1 },
    h('header', { class: 'title' }, h('h1', { ref: heading, tabIndex: -1 }, title), actions && h('div', { class: 'actions' }, actions)),
    children,
  );
}

/**
 * Links to the parts of a view, the present one marked.
 *
 * @param {{label: string, base: !Array<string>, tabs: !Array<!Array<string>>, current: string}} properties
 *   each tab has the last part of its address, which is empty for the first one, and its title
 */
export function Tabs({ label, base, tabs, current }) {
  return h(
    'nav',
    { class: 'tabs', 'aria-label': label },
    tabs.map(([path, title]) => h('a', { key: path, href: link([...base, ...(path ? [path] : [])]), 'aria-current': path === current ? 'page' : undefined }, title)),
  );
}

/** A part of a view with its own heading. */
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
  logo: 'M5 7h14M5 12h14M5 17h7M18 17h.5',
  overview: 'M3 13h4l3-8 4 14 3-6h4',
  topics: 'M4 5h16v5H4zM4 14h16v5H4z',
  groups: 'M3 12h7M10 12l4-6h7M10 12h11M10 12l4 6h7',
  queues: 'M4 7v10M9 7v10M13 12h8M17 8l4 4-4 4',
  access: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  api: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
  good: 'M6 13l4 4 8-9',
  warning: 'M12 6v7M12 18v.1',
  idle: 'M9 7v10M15 7v10',
};

/** A small picture beside a text. */
export function Icon({ name }) {
  return h('svg', { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': true }, h('path', { d: ICONS[name] }));
}

/** A state in a word or two. Its tone is `good`, `warning`, `error`, `idle` or the state of a broker. */
export function Badge({ tone, text }) {
  return h('span', { class: `badge ${tone}` }, text);
}

/** A sentence at the top of a view. Its tone is `good`, `warning` or `idle`. */
export function Verdict({ tone, children }) {
  return h('p', { class: `health ${tone}`, role: 'status' }, h(Icon, { name: tone }), children);
}

/** The four main numbers of a view. Each has a name, a value and perhaps a unit. */
export function Stats({ stats }) {
  return h('dl', { class: 'stats' }, stats.map(([name, value, unit]) => h('div', { key: name }, h('dt', null, name), h('dd', null, value, unit && h('small', null, ` ${unit}`)))));
}

/** The last part of a view, far from the everyday buttons. `children` says what is lost. */
export function DeleteSection({ what, onClick, children }) {
  return h(Section, { title: 'Danger zone' }, h('div', { class: 'card title' }, h('span', { class: 'quiet' }, children), h('button', { type: 'button', class: 'danger', onClick }, `Delete this ${what}`)));
}

/** Something to know: an `error`, a `warning` or an `info`. */
export function Notice({ kind = 'info', children }) {
  return h('p', { class: `notice ${kind}`, role: kind === 'error' ? 'alert' : 'status' }, children);
}

/** What the server refused, and whether it helps to try again. Nothing if there is no problem. */
export function Refusal({ problem, retry }) {
  return (
    problem &&
    h(
      Notice,
      { kind: 'error' },
      problem.message.charAt(0).toUpperCase() + problem.message.slice(1),
      problem.code && h('code', null, problem.code),
      retry && h('button', { type: 'button', onClick: retry }, 'Try again'),
    )
  );
}

/**
 * What was loaded, with the states in which there is nothing to show.
 *
 * @param {{live: {value: ?, problem: ?Error, isLoading: boolean, reload: function(): void}, children: function(?): ?}} properties
 */
export function Loaded({ live, children }) {
  return [
    h(Refusal, { problem: live.problem, retry: live.reload }),
    live.value !== null ? children(live.value) : live.isLoading && h('p', { class: 'loading', role: 'status' }, 'Loading…'),
  ];
}

/** What was loaded, if the caller may see it; others get one quiet sentence. */
export function ForSome({ live, children }) {
  return live.problem?.status === 403 ? h('p', { class: 'empty' }, 'Only administrators see this.') : h(Loaded, { live }, children);
}

/** A window above the view. It closes with Escape, and the focus goes back to where it was. */
export function Dialog({ title, onClose, isWide, children }) {
  const element = useRef(null);
  const isGone = useRef(false);
  const id = useId();
  useEffect(() => {
    const dialog = element.current;
    dialog.showModal();
    dialog.querySelector('input, select, textarea')?.focus();
    return () => {
      isGone.current = true;
      dialog.close(); // a dialog that is only removed does not give the focus back
    };
  }, []);
  return h(
    'dialog',
    { ref: element, onClose: () => !isGone.current && onClose(), class: isWide ? 'wide' : '', 'aria-labelledby': id },
    h(
      'header',
      { class: 'title' },
      h('h2', { id }, title),
      h('button', { type: 'button', class: 'plain', 'aria-label': 'Close', onClick: () => element.current.close() }, '✕'),
    ),
    children,
  );
}

/** A labelled input; `options` makes it a list to choose from, `rows` a text of several lines. A compact one has its label inside. */
export function Field({ label, hint, error, isCompact, options, rows, value, onInput, ...rest }) {
  const id = useId();
  const common = { id, value, onInput: (event) => onInput(event.target.value), 'aria-describedby': hint ? `${id}-hint` : undefined, 'aria-invalid': Boolean(error), ...rest };
  const input = options
    ? h(
        'select',
        common,
        options.map((option) => h('option', { value: option.value ?? option, key: option.value ?? option }, option.label ?? option)),
      )
    : h(rows ? 'textarea' : 'input', { spellcheck: false, autocomplete: 'off', placeholder: isCompact ? label : undefined, ...common, ...(rows ? { rows } : {}) });
  return h(
    'div',
    { class: 'field' },
    h('label', { for: id, class: isCompact ? 'unseen' : '' }, label),
    input,
    hint && h('small', { id: `${id}-hint` }, hint),
    error && h(Notice, { kind: 'error' }, error),
  );
}

/** A number, with a box labelled `unlimited` that stands for the API's -1. */
export function Limit({ unlimited, value, onInput, ...rest }) {
  const isOff = value === '-1';
  return h(
    'div',
    { class: 'limit' },
    h(Field, { type: 'number', min: 0, disabled: isOff, value: isOff ? '' : value, onInput, ...rest }),
    h(Check, { label: unlimited, checked: isOff, onInput: (checked) => onInput(checked ? '-1' : '') }),
  );
}

/** A labelled box to tick. */
export function Check({ label, checked, onInput, ...rest }) {
  const id = useId();
  return h(
    'div',
    { class: 'check' },
    h('input', { id, type: 'checkbox', checked, onInput: (event) => onInput(event.target.checked), ...rest }),
    h('label', { for: id }, label),
  );
}

/**
 * A form with a button that sends it, and what the server refused.
 *
 * @param {{send: string, run: function(): void, state: {isRunning: boolean, problem: ?Error}, isDisabled: (boolean|undefined),
 *   kind: (string|undefined), children: ?}} properties
 */
export function Form({ send, run, state, isDisabled, kind = '', children }) {
  const submit = (event) => {
    event.preventDefault();
    run();
  };
  return h(
    'form',
    { onSubmit: submit },
    children,
    h(Refusal, { problem: state.problem }),
    h('div', { class: 'actions' }, h('button', { type: 'submit', class: `main ${kind}`, disabled: isDisabled || state.isRunning }, state.isRunning ? 'Working…' : send)),
  );
}

/** A dialog that deletes something once its name is typed. `children` says what is lost. */
export function DeleteDialog({ what, name, run, state, onClose, children }) {
  const [typed, setTyped] = useState('');
  return h(
    Dialog,
    { title: `Delete ${what} ${name}`, onClose },
    h(
      Form,
      { send: `Delete ${what}`, kind: 'danger', run, state, isDisabled: typed !== name },
      children,
      h(Field, { label: `Type ${name} to confirm`, value: typed, onInput: setTyped }),
    ),
  );
}

/** Names and their values, one below the other. */
export function Facts({ facts }) {
  return h(
    'dl',
    { class: 'facts' },
    facts.filter(Boolean).map(([name, value]) => h('div', { key: name }, h('dt', null, name), h('dd', null, value))),
  );
}

/** A button that copies a text, and says so. */
export function CopyButton({ text, children }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(typeof text === 'function' ? text() : text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  return h('button', { type: 'button', onClick: copy }, isCopied ? 'Copied' : children);
}
