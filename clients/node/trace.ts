import { AsyncLocalStorage } from 'node:async_hooks';
import { headerOf, type NewEvent } from './events.js';

/** The headers of W3C Trace Context (https://www.w3.org/TR/trace-context/). @stable */
export type TraceContext = { traceparent?: string; tracestate?: string };

const handledTrace = new AsyncLocalStorage<TraceContext>();
const HEADER_VALUE = /^[ -~]{1,512}$/;

/** Returns the trace context of an event, which can be used as HTTP headers. It is empty if the event has none. @stable */
export function traceContextOf(event: NewEvent): TraceContext {
  return sanitize({ traceparent: headerOf(event, 'traceparent'), tracestate: headerOf(event, 'tracestate') });
}

/**
 * Calls `action`. Events that it publishes, even asynchronously, get the trace context. `headers` may be those of an HTTP request.
 *
 * @stable
 */
export function withTraceContext<R>(headers: Record<string, unknown>, action: () => R): R {
  const context = sanitize(headers);
  // Using the storage slows down all promises of the process, so applications without traces avoid it.
  return context.traceparent || handledTrace.getStore() ? handledTrace.run(context, action) : action();
}

/** Returns the context from the application's tracer or, if that has none, from `withTraceContext`. */
export function currentTraceContext(tracer?: () => TraceContext | undefined): TraceContext {
  const context = sanitize(tracer?.() ?? {});
  return context.traceparent ? context : (handledTrace.getStore() ?? {});
}

/** Returns the event with a trace context, unless it has its own. */
export function addTraceContext<E extends NewEvent>(event: E, context: TraceContext): E {
  if (!context.traceparent || headerOf(event, 'traceparent') !== undefined) return event;
  if (!event.header_list) return { ...event, headers: { ...event.headers, ...context } };
  return { ...event, header_list: [...event.header_list, ...Object.entries(context).map(([name, value]) => ({ name, value }))] };
}

/** Drops values that cannot be HTTP headers, because a malformed trace must not fail a job. */
function sanitize({ traceparent, tracestate }: Record<string, unknown>): TraceContext {
  if (!isHeaderValue(traceparent)) return {};
  return isHeaderValue(tracestate) ? { traceparent, tracestate } : { traceparent };
}

function isHeaderValue(value: unknown): value is string {
  return typeof value === 'string' && HEADER_VALUE.test(value);
}
