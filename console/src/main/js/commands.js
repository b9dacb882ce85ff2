/** Runs the user's commands: asks for confirmation or input, and reports the result. */

import { capitalize } from './format.js';
import { useAction } from './live.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { Dialog, ErrorNotice, Field, Form, Notice } from './ui.js';

/**
 * An input of a command. `name` is that of the API's field, so that the server's error appears next to it. `format` converts the API's value
 * to text, and `parse` converts it back. `input` has further properties for `Field`. Advanced inputs are collapsed at first. `isShown`
 * receives the texts of all inputs by name.
 *
 * @typedef {{name: string, label: string, format: ((function(?): string)|undefined), parse: ((function(string): ?)|undefined),
 *   input: (!Object|undefined), isAdvanced: (boolean|undefined), isHalfWidth: (boolean|undefined),
 *   isShown: ((function(!Object): boolean)|undefined)}}
 */
let CommandField;

/**
 * A command. If it has a `title`, a dialog first shows its `text` and `fields`, which are filled from `values`. `perform` receives only the
 * fields that the user changed, and may return a message for the user.
 *
 * @typedef {{perform: function(!Object): !Promise<(string|undefined)>, title: (string|undefined), text: ?, submitLabel: (string|undefined),
 *   kind: (string|undefined), fields: (!Array<!CommandField>|undefined), values: (!Object|undefined)}}
 */
let Command;

/**
 * Returns `button`, which creates a button for a command, and `output`, the dialog and result that the caller must render. An open dialog
 * does not depend on its button, which may disappear when a list is refreshed. Instead of a command, `button` accepts an asynchronous
 * function that returns one, for a dialog that needs current data.
 *
 * @param {function(): void=} onChange called after each command, even a failed one, which may have had a partial effect
 * @return {{button: function(string, ?, !Object=): !Object, output: !Array<?>}}
 */
export function useCommands(onChange = () => {}) {
  const [pending, setPending] = useState(null);
  const [message, setMessage] = useState('');
  const perform = async (command, changes) => {
    try {
      setMessage(await command.perform(changes));
      setPending((current) => (current === command ? null : current));
    } finally {
      onChange();
    }
  };
  const [start, state] = useAction(async (source) => {
    setMessage('');
    const command = typeof source === 'function' ? await source() : source;
    return command.title ? setPending(command) : perform(command, {});
  });
  // A disabled button would lose the focus.
  const button = (label, command, properties = {}) =>
    h(
      'button',
      { type: 'button', 'aria-disabled': state.isRunning, onClick: () => state.isRunning || start(command), ...properties },
      label,
    );
  const output = [
    (message || state.problem) &&
      h(
        'div',
        { class: 'result' },
        message ? h(Notice, null, message) : h(ErrorNotice, { problem: state.problem }),
        button('✕', { perform: async () => '' }, { class: 'plain', 'aria-label': 'Dismiss' }),
      ),
    pending && h(CommandDialog, { command: pending, perform, onClose: () => setPending(null) }),
  ];
  return { button, output };
}

function initialText({ name, format = String }, values) {
  return values[name] === undefined || values[name] === null ? '' : format(values[name]);
}

/** @param {{command: !Command, perform: function(!Command, !Object): !Promise<?>, onClose: function(): void}} properties */
function CommandDialog({ command, perform, onClose }) {
  const { title, text, submitLabel, kind, fields = [], values = {} } = command;
  const initial = Object.fromEntries(fields.map((field) => [field.name, initialText(field, values)]));
  const [texts, setTexts] = useState(initial);
  const shown = fields.filter((field) => field.isShown?.(texts) ?? true);
  const [run, state] = useAction((force) => {
    const changed = shown.filter(({ name }) => texts[name] !== initial[name]);
    const changes = Object.fromEntries(changed.map(({ name, parse = String }) => [name, parse(texts[name])]));
    return perform(command, force ? { ...changes, force } : changes);
  });
  const invalid = shown.find(({ name }) => name === state.problem?.document?.field);
  const container = useRef(null);
  useEffect(() => focusInput(container.current.querySelector('[aria-invalid="true"]')), [state.problem]);

  const inputOf = ({ name, label, input, isHalfWidth }) =>
    h(
      'div',
      { key: name, class: isHalfWidth ? '' : 'full' },
      h(Field, {
        label,
        value: texts[name],
        error: name === invalid?.name && capitalize(state.problem.message),
        onInput: (value) => setTexts((last) => ({ ...last, [name]: value })),
        onInvalid: (event) => expandParent(event.target),
        ...input,
      }),
    );
  const advanced = shown.filter((field) => field.isAdvanced);
  return h(
    Dialog,
    { title, onClose },
    h(
      Form,
      { submitLabel, kind, run, state: invalid ? { ...state, problem: null } : state },
      text && h('p', null, text),
      h(
        'div',
        { ref: container },
        h('div', { class: 'fields' }, shown.filter((field) => !field.isAdvanced).map(inputOf)),
        advanced.length > 0 &&
          h(
            'details',
            { class: 'advanced' },
            h('summary', null, 'Advanced settings'),
            h('div', { class: 'fields' }, advanced.map(inputOf)),
          ),
      ),
    ),
  );
}

function expandParent(input) {
  input.closest('details')?.setAttribute('open', '');
}

function focusInput(input) {
  if (input) {
    expandParent(input);
    input.focus();
  }
}

/** The conversions of a field whose value is a list of names. */
export const AS_LIST = { format: (names) => names.join(', '), parse: (text) => text.split(/[\s,]+/).filter(Boolean) };

/** The conversions of a field whose value is in milliseconds, and is entered in seconds. */
export const AS_SECONDS = { format: (ms) => String(ms / 1000), parse: (text) => Math.round(Number(text) * 1000) };

/** The conversions of a field whose value maps the names of headers to texts, and is entered with one header per line. */
export const AS_HEADERS = { format: formatHeaders, parse: parseHeaders };

function parseHeaders(text) {
  const headers = new Map();
  for (const line of text.split('\n').filter((candidate) => candidate.trim() !== '')) {
    const separator = line.indexOf(':');
    const name = line.slice(0, Math.max(0, separator)).trim();
    if (name === '' || headers.has(name)) {
      throw new Error('Each header needs its own name, followed by a colon and the value.');
    }
    headers.set(name, line.slice(separator + 1).trim());
  }
  return Object.fromEntries(headers);
}

function formatHeaders(headers) {
  return Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\n');
}
