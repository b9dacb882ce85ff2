/** Hooks for polling server state and for running user actions. */

import { newIdempotencyKey } from './api.js';
import { useCallback, useEffect, useRef, useState } from './preact.js';

/** The interval of a value that is not polled. It is still loaded again when the page becomes visible. */
export const NO_POLLING = 0;

/** If a poll takes longer, the last value counts as stale. */
const SLOW_RESPONSE_MS = 8000;

/** The longest delay between polls while the server does not respond, so that all parts of a view recover together. */
const RECONNECT_INTERVAL_MS = 2000;

const LOADING = { value: null, loadedAt: null, problem: null, isLoading: true };

/**
 * Polls `load` while the page is visible, one request at a time. After a failure, the last value is kept, unless its resource is gone.
 * It is stale whenever there is a `problem`.
 *
 * @param {function(!AbortSignal): !Promise<?>} load
 * @param {!Array<?>} inputs the dependencies of `load`; a change discards the value and reloads immediately
 * @param {number=} intervalMs the delay between loads, or `NO_POLLING`
 * @return {{value: ?, loadedAt: ?number, problem: ?Error, isLoading: boolean, reload: function(): void}}
 */
export function useLive(load, inputs, intervalMs = 5000) {
  const [state, setState] = useState(LOADING);
  const pollRef = useRef(() => {});
  const latestLoad = useRef(null);
  latestLoad.current = load;
  useEffect(() => {
    const abortController = new AbortController();
    let timer = 0;
    let isBusy = false;
    let isReloadPending = false;
    const update = (next) => abortController.signal.aborted || setState(next);
    const markSlow = () =>
      update((last) => (last.value === null ? last : { ...last, problem: new Error('The server is slow to respond.') }));
    setState(LOADING);
    const poll = async () => {
      clearTimeout(timer);
      if (isBusy) {
        isReloadPending = true;
        return;
      }
      isBusy = true;
      let isUnreachable = false;
      do {
        isReloadPending = false;
        const slowTimer = setTimeout(markSlow, SLOW_RESPONSE_MS);
        try {
          update({ value: await latestLoad.current(abortController.signal), loadedAt: Date.now(), problem: null, isLoading: false });
        } catch (problem) {
          isUnreachable = problem.status === 0;
          update((last) => ({ ...(problem.status === 404 ? LOADING : last), problem, isLoading: false }));
        }
        clearTimeout(slowTimer);
      } while (isReloadPending && !abortController.signal.aborted);
      isBusy = false;
      if (intervalMs !== NO_POLLING && !document.hidden && !abortController.signal.aborted) {
        timer = setTimeout(poll, isUnreachable ? Math.min(intervalMs, RECONNECT_INTERVAL_MS) : intervalMs);
      }
    };
    const onVisibilityChange = () => (document.hidden ? clearTimeout(timer) : poll());
    pollRef.current = poll;
    document.addEventListener('visibilitychange', onVisibilityChange);
    poll();
    return () => {
      abortController.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibilityChange);
    };
  }, inputs);
  const reload = useCallback(() => pollRef.current(), []);
  return { value: state.value, loadedAt: state.loadedAt, problem: state.problem, isLoading: state.isLoading, reload };
}

/** Reloads the result of `useLive` when `version` changes. Unlike a change of its inputs, this keeps the value, and so the focus. */
export function useReloadOn(live, version) {
  const lastVersion = useRef(version);
  useEffect(() => {
    if (lastVersion.current !== version) {
      lastVersion.current = version;
      live.reload();
    }
  }, [version]);
}

/**
 * Wraps an asynchronous user action, and tracks its progress and error.
 *
 * @param {function(...?): !Promise<?>} action
 * @return {!Array<?>} a function that runs the action with its arguments, and the state: `{isRunning: boolean, problem: ?Error}`
 */
export function useAction(action) {
  const [state, setState] = useState({ isRunning: false, problem: null });
  const run = async (...args) => {
    setState({ isRunning: true, problem: null });
    try {
      await action(...args);
      setState({ isRunning: false, problem: null });
    } catch (problem) {
      setState({ isRunning: false, problem });
    }
  };
  return [run, state];
}

/**
 * Returns a function that runs a request with an `Idempotency-Key` header. The key stays the same until the request succeeds or `input`
 * changes, so that a user can repeat it after a lost response.
 */
export function useIdempotencyKey(input) {
  const attempt = useRef(null);
  return async (request) => {
    if (attempt.current?.input !== input) {
      attempt.current = { input, header: newIdempotencyKey() };
    }
    const response = await request(attempt.current.header);
    attempt.current = null;
    return response;
  };
}
