/** The one confirmation of a change. It shows the server's plan, and allows the change to do no more than that plan. */

import { useAction } from './live.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { Field, Form, Notice } from './ui.js';

/**
 * Returns the `plan` and `perform` of a change whose request has a dry run.
 *
 * @param {function(!Object): !Promise<?>} request sends the change with these fields, which include those of the dry run or confirmation
 * @param {function(?): ?} report receives the response of the real run, and may return a message for the user
 */
export function planned(request, report) {
  return {
    plan: async (changes) => (await request({ ...changes, dry_run: true })).plan,
    perform: async (changes, guard) => report(await request({ ...changes, ...guard })),
  };
}

/** @param {{plan: !Plan, takesFocus: boolean}} properties */
function PlanSummary({ plan, takesFocus }) {
  const element = useRef(null);
  // The Enter that asked for the plan must not also confirm it.
  useEffect(() => void (takesFocus && element.current.focus()), [plan]);
  const items = plan.consequences.map(({ message, needs_force }) => h('li', { class: needs_force ? 'error' : 'warning' }, message));
  return h(
    'div',
    { ref: element, class: 'plan', role: 'group', 'aria-label': 'Consequences', 'aria-live': 'polite', tabIndex: 0 },
    h('strong', null, plan.cluster ? `In cluster ${plan.cluster}` : 'In this deployment'),
    items.length > 0 ? h('ul', null, items) : h('p', null, 'No events, jobs or offsets are affected.'),
  );
}

/** Without a confirmation, a request has no bound. It is forced only if the user has seen something that needs force. */
function unboundedGuard(plan) {
  return plan.needs_force ? { force: true } : {};
}

/**
 * Holds the state of a `Confirmation`. A plan belongs to the inputs for which it was fetched, and is gone as soon as they change. If the
 * server refuses a confirmation, its present plan replaces the old one.
 *
 * @param {{inputs: ?, plan: ((function(): !Promise<!Plan>)|undefined), perform: function(!Object): !Promise<?>,
 *   isPlannedAtOnce: (boolean|undefined)}} change `inputs` are compared by identity. Unless it `isPlannedAtOnce`, the plan is fetched on
 *   submit, and a change without consequences needs no confirmation. Neither does one without `plan`
 */
export function useConfirmation({ inputs, plan: fetchPlan, perform, isPlannedAtOnce }) {
  const [fetched, setFetched] = useState(null);
  const latestInputs = useRef(null);
  latestInputs.current = inputs;
  const { plan, isOutdated } = fetched?.inputs === inputs ? fetched : {};
  const execute = async (guard) => {
    try {
      await perform(guard);
    } catch (problem) {
      const present = problem.document?.plan;
      setFetched(present ? { inputs, plan: present, isOutdated: true } : null);
      if (!present) {
        throw problem;
      }
    }
  };
  const preview = async () => {
    const next = await fetchPlan();
    if (latestInputs.current === inputs) {
      await (isPlannedAtOnce || next.consequences.length > 0
        ? setFetched({ inputs, plan: next })
        : execute({ confirm: next.confirmation }));
    }
  };
  const [run, state] = useAction((isUnbounded) => {
    if (!fetchPlan) {
      return perform({});
    }
    return plan ? execute(isUnbounded ? unboundedGuard(plan) : { confirm: plan.confirmation }) : preview();
  });
  useEffect(() => void (fetchPlan && isPlannedAtOnce && run()), [inputs]);
  return { plan, isOutdated, isPlannedAtOnce, hasPlan: Boolean(fetchPlan), run, state };
}

/**
 * A form for a change, with its plan.
 *
 * @param {{confirmation: ?, submitLabel: string, confirmLabel: (string|undefined), kind: (string|undefined), name: (string|undefined),
 *   canForce: (boolean|undefined), isDisabled: (boolean|undefined), children: ?}} properties `confirmation` is the result of
 *   `useConfirmation`. `confirmLabel` replaces `submitLabel` below a plan. The user must type `name` to confirm. With `canForce`, a
 *   change that has outgrown its plan can be made without a bound
 */
export function Confirmation({ confirmation, submitLabel, confirmLabel = submitLabel, kind, name, canForce, isDisabled, children }) {
  const { plan, isOutdated, isPlannedAtOnce, hasPlan, run, state } = confirmation;
  const [typed, setTyped] = useState('');
  const isConfirming = Boolean(plan) || !hasPlan;
  const isBlocked = isDisabled || (isConfirming && Boolean(name) && typed.trim() !== name.trim());
  const label = isConfirming ? confirmLabel : isPlannedAtOnce ? 'Check again' : submitLabel;
  const unbounded = { type: 'button', class: 'danger', disabled: isBlocked, onClick: () => state.isRunning || run(true) };
  const alternative = isOutdated && canForce && h('button', unbounded, `${confirmLabel}, even if they grow`);
  return h(
    Form,
    { submitLabel: label, kind: plan?.needs_force ? 'danger' : isConfirming ? kind : '', run, state, isDisabled: isBlocked, alternative },
    children,
    isOutdated && h(Notice, { tone: 'warning' }, 'Nothing was changed, because the consequences have grown. Check them again.'),
    plan && h(PlanSummary, { plan, takesFocus: !isPlannedAtOnce || Boolean(isOutdated) }),
    name && (isConfirming || isPlannedAtOnce) && h(Field, { label: `Type ${name} to confirm`, value: typed, onInput: setTyped }),
  );
}
