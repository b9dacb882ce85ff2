import type { NewEvent } from './events.js';
import { traceContextOf, withTraceContext } from './trace.js';

/** Application code that processes one event. It may return a promise or an array of promises, which is awaited. @stable */
export type Handler<E> = (event: E) => unknown;

/** Application code that processes the events of one page, at least one. Its result is awaited like that of a `Handler`. @experimental */
export type BatchHandler<E> = (events: E[]) => unknown;

const MAX_REASON_CHARS = 200;

/** Reports a handler whose code does not run when it is called. This is no fault of the event. */
export class UnusableHandler extends TypeError {}

/** Calls a handler in its event's trace context, and resolves only when its work has finished. */
export function runHandler<E extends NewEvent>(handle: Handler<E>, event: E): Promise<void> {
  return withTraceContext(traceContextOf(event), () => awaitHandler(handle, event));
}

/** Calls a handler, and resolves only when its work has finished. */
export async function awaitHandler<A>(handle: (argument: A) => unknown, argument: A): Promise<void> {
  if (typeof handle !== 'function') throw new UnusableHandler('The handler must be a function.');
  const returned = handle(argument);
  const result = returned === undefined ? undefined : await returned;
  if (typeof result !== 'object') return;
  if (Object.prototype.toString.call(result).endsWith('Generator]')) {
    throw new UnusableHandler('The handler returned a generator, whose code would never run. Use a plain or async function.');
  }
  if (Array.isArray(result)) {
    // Wait for all of them first, so that a retry does not overlap with this attempt.
    await Promise.allSettled(result);
    await Promise.all(result);
  }
}

/** Converts any thrown value to text. */
export function describe(thrown: unknown): string {
  try {
    const text = String(thrown);
    if (text !== '[object Object]') return text;
    return String(JSON.stringify(thrown, (_, value) => (typeof value === 'bigint' ? String(value) : value)));
  } catch {
    return 'a value that cannot be converted to text';
  }
}

/** Describes a failure in text that the server accepts: short, and without unpaired surrogates. */
export function reasonOf(thrown: unknown): string {
  return [...describe(thrown).replace(/\p{Surrogate}/gu, '?')].slice(0, MAX_REASON_CHARS).join('');
}
