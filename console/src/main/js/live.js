/** Hooks for polling server state and for running user actions. */

import { useCallback, useEffect, useRef, useState } from './preact.js';

/** The interval of a value that is not polled. It is still loaded again when the page becomes visible. */
export const NO_POLLING = 0;

/**
 * Polls `load` while the page is visible, one request at a time. The last value is kept after a failure.
 *
 * @param {function(!AbortSignal): !Promise<?>} load
 * @param {!Array<?>} inputs the dependencies of `load`; a change discards the value and reloads immediately
 * @param {number=} intervalMs the delay between loads, or `NO_POLLING`
 * @return {{value: ?, problem: ?Error, isLoading: boolean, reload: function(): void}}
 */
export function useLive(load, inputs, intervalMs = 5000) {
  const [state, setState] = useState({ value: null, problem: null, isLoading: true });
  const pollRef = useRef(() => {});
  useEffect(() => {
    const abortController = new AbortController();
    let timer = 0;
    let isBusy = false;
    let isReloadPending = false;
    setState({ value: null, problem: null, isLoading: true });
    const poll = async () => {
      clearTimeout(timer);
      if (isBusy) {
        isReloadPending = true;
        return;
      }
      isBusy = true;
      do {
        isReloadPending = false;
        try {
          const value = await load(abortController.signal);
          if (!abortController.signal.aborted) {
            setState({ value, problem: null, isLoading: false });
          }
        } catch (problem) {
          if (!abortController.signal.aborted) {
            setState((last) => ({ value: last.value, problem, isLoading: false }));
          }
        }
      } while (isReloadPending && !abortController.signal.aborted);
      isBusy = false;
      if (intervalMs !== NO_POLLING && !document.hidden && !abortController.signal.aborted) {
        timer = setTimeout(poll, intervalMs);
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
  return { value: state.value, problem: state.problem, isLoading: state.isLoading, reload };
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
