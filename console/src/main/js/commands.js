/** Runs the user's commands: asks for confirmation or input, and reports the result. */

import { Confirmation, useConfirmation } from './confirmation.js';
import { capitalize } from './format.js';
import { useAction } from './live.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { Dialog, ErrorNotice, Field, Notice } from './ui.js';

/**
 * An input of a command. `name` is that of the API's field, so that the server's error appears next to it. `format` converts the API's value
 * to text, and `parse` converts it back. `input` has further properties for its `component`, by default `Field`. Advanced inputs
 * are collapsed at first. `isShown` receives the texts of all inputs by name.
 *
 * @typedef {{name: string, label: string, format: ((function(?): string)|undefined), parse: ((function(string): ?)|undefined),
 *   input: (!Object|undefined), isAdvanced: (boolean|undefined), isHalfWidth: (boolean|undefined),
 *   isShown: ((function(!Object): boolean)|undefined), component: ?}}
 */
let CommandField;

/**
 * A command. If it has a `title`, a dialog first shows its `text` and `fields`, which are filled from `values`. `perform` receives only the
 * fields that the user changed, and may return a message for the user.
 *
 * With a `plan`, the dialog is a `Confirmation`, which explains the remaining properties, and `perform` also receives the fields that
 * confirm that plan. A command with `routineKinds` opens its dialog only for a consequence of another kind.
 *
 * @typedef {{perform: function(!Object, !Object): !Promise<(string|undefined)>, plan: ((function(!Object): !Promise<!Plan>)|undefined),
 *   title: (string|undefined), text: ?, fields: (!Array<!CommandField>|undefined), values: (!Object|undefined),
 *   routineKinds: (!Array<string>|undefined), isPlannedAtOnce: (boolean|undefined), submitLabel: (string|undefined),
 *   confirmLabel: (string|undefined), kind: (string|undefined), name: (string|undefined), canForce: (boolean|undefined)}}
 */
let Command;

/**
 * Returns `button`, which creates a button for a command, and `output`, the dialog and result that the caller must render. An open dialog
 * does not depend on its button, which may disappear when a list is refreshed. Instead of a command, `button` accepts an asynchronous
 * function that returns one, for a dialog that needs current data. `start` and `progress` are the `run` and `state` of a `Form`.
 *
 * @param {function(): void=} onChange called after each command, even a failed one, which may have had a partial effect
 * @return {{button: function(string, ?, !Object=): !Object, start: function(?): void, progress: !Object, output: !Array<?>}}
 */
export function useCommands(onChange = () => {}) {
  const [pending, setPending] = useState(null);
  const [message, setMessage] = useState('');
  const perform = async (command, changes, guard) => {
    try {
      setMessage(await command.perform(changes, guard));
      setPending((current) => (current === command ? null : current));
    } finally {
      onChange();
    }
  };
  const [start, state] = useAction(async (source) => {
    setMessage('');
    const command = typeof source === 'function' ? await source() : source;
    const plan = command.routineKinds && (await command.plan({}));
    if (plan?.consequences.every(({ kind }) => command.routineKinds.includes(kind))) {
      return perform(command, {}, { confirm: plan.confirmation });
    }
    return command.title ? setPending(command) : perform(command, {}, {});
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
  return { button, start, progress: { isRunning: state.isRunning, problem: null }, output };
}

function initialText({ name, format = String }, values) {
  return values[name] === undefined || values[name] === null ? '' : format(values[name]);
}

/** Returns the server's error about a field in the terms of its input: with its label, and in its unit. */
function errorOf({ name, label, format }, { message }) {
  const inUnit =
    format && name.endsWith('_ms') ? message.replace(/\b(\d+)(?: ms| milliseconds)?\b/g, (_, ms) => format(Number(ms))) : message;
  return capitalize(inUnit.replaceAll(`"${name}"`, `“${label}”`));
}

/** @param {{command: !Command, perform: function(!Command, !Object, !Object): !Promise<?>, onClose: function(): void}} properties */
function CommandDialog({ command, perform, onClose }) {
  const { title, text, plan, fields = [], values = {}, isPlannedAtOnce = fields.length === 0 } = command;
  const { submitLabel, confirmLabel, kind, name, canForce } = command;
  const initial = Object.fromEntries(fields.map((field) => [field.name, initialText(field, values)]));
  const [texts, setTexts] = useState(initial);
  const shown = fields.filter((field) => field.isShown?.(texts) ?? true);
  const changes = () => {
    const changed = shown.filter(({ name }) => texts[name] !== initial[name]);
    return Object.fromEntries(changed.map(({ name, parse = String }) => [name, parse(texts[name])]));
  };
  const confirmation = useConfirmation({
    inputs: texts,
    plan: plan && (() => plan(changes())),
    perform: (guard) => perform(command, changes(), guard),
    isPlannedAtOnce,
  });
  const { state } = confirmation;
  const invalid = shown.find(({ name }) => name === state.problem?.document?.field);
  const container = useRef(null);
  useEffect(() => focusInput(container.current.querySelector('[aria-invalid="true"]')), [state.problem]);

  const inputOf = ({ name, label, input, isHalfWidth, component = Field }) =>
    h(
      'div',
      { key: name, class: isHalfWidth ? '' : 'full' },
      h(component, {
        label,
        value: texts[name],
        error: name === invalid?.name && errorOf(invalid, state.problem),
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
      Confirmation,
      {
        confirmation: invalid ? { ...confirmation, state: { ...state, problem: null } } : confirmation,
        submitLabel,
        confirmLabel,
        kind,
        name,
        canForce,
      },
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
