/** Removes a listener or a timer. Idempotent. */
export type Cancel = () => void;

const TIMER_PRECISION_MS = 10;

/** The actions of one signal share a listener, because Node warns of a leak at more than ten. */
const actionsBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** It is looked up once, so that the fake timers of an application's test do not stall a call. */
const runSoon: (action: () => void) => unknown = globalThis.setImmediate ?? setTimeout;

/** Resolves once the event loop has run its pending I/O. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => runSoon(resolve));
}

/** Calls `action` when the signal aborts, unless it already has. */
export function onAbort(signal: AbortSignal | undefined, action: () => void): Cancel {
  if (!signal) return () => {};
  const actions = actionsBySignal.get(signal) ?? new Set();
  if (!actionsBySignal.has(signal)) {
    actionsBySignal.set(signal, actions);
    signal.addEventListener('abort', () => actions.forEach((each) => each()), { once: true });
  }
  actions.add(action);
  return () => void actions.delete(action);
}

/** Calls `action` once: after `delayMs`, or earlier if the signal aborts. It is never called before this function has returned. */
export function schedule(delayMs: number, signal: AbortSignal | undefined, action: () => void): Cancel {
  const timer = setTimeout(run, signal?.aborted ? 0 : Math.max(0, delayMs));
  const removeListener = onAbort(signal, run);
  function cancel() {
    clearTimeout(timer);
    removeListener();
  }
  function run() {
    cancel();
    action();
  }
  return cancel;
}

/** The time by which the requests of a call must end. It is unlimited until it is started, and has no timer of its own. */
export class Deadline {
  #durationMs = Infinity;
  #startMs = Infinity;
  #endsAtMs = Infinity;
  readonly #onStart = new Set<() => void>();

  /** @param fromMs the value of `performance.now()` from which the duration counts */
  start(durationMs: number, fromMs = performance.now()): this {
    this.#durationMs = durationMs;
    this.#startMs = fromMs;
    this.#endsAtMs = fromMs + durationMs;
    this.#onStart.forEach((action) => action());
    return this;
  }

  get durationMs(): number {
    return this.#durationMs;
  }

  get startMs(): number {
    return this.#startMs;
  }

  get remainingMs(): number {
    return this.#endsAtMs - performance.now();
  }

  /**
   * Calls `action` once: after `delayMs()`, at the deadline, or when the signal aborts. A later start of the deadline evaluates the delay
   * again, and can only shorten it.
   */
  schedule(delayMs: () => number, signal: AbortSignal | undefined, action: () => void): Cancel {
    const timers: Cancel[] = [];
    const addTimer = () => timers.push(schedule(Math.min(delayMs(), this.remainingMs), signal, run));
    const cancel = () => {
      this.#onStart.delete(addTimer);
      timers.forEach((cancelTimer) => cancelTimer());
    };
    const run = () => {
      cancel();
      // A timer can fire slightly early. What remains would then be too short for another attempt.
      if (this.remainingMs < TIMER_PRECISION_MS) this.#endsAtMs = -Infinity;
      action();
    };
    addTimer();
    this.#onStart.add(addTimer);
    return cancel;
  }
}
