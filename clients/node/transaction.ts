import { encodeBytes, type NewEvent } from './events.js';
import { toJson } from './json.js';
import { currentTraceContext } from './trace.js';
import type { Call, Transport } from './transport.js';

/** An event of a transaction. It has no `id`, because the transaction is deduplicated as a whole. @stable */
export type TransactionEvent = Omit<NewEvent, 'id'> & { topic: string };

/** `repeated` is true if an earlier request had committed the transaction. @stable */
export type TransactionReceipt = { repeated: boolean };

/** The events and, unless there is an idempotency key, the sequence, lease or cursor that identifies a retry. */
type Fields = { events: TransactionEvent[]; [name: string]: unknown };

/**
 * Commits a transaction, with retries.
 *
 * @param id the idempotency key
 */
export async function commitTransaction(transport: Transport, fields: Fields, call: Call, id?: string): Promise<TransactionReceipt> {
  if (!Array.isArray(fields.events)) throw new TypeError('The events must be an array.');
  if (id !== undefined && !/^[ -~]{1,256}$/.test(id)) throw new TypeError('The id must have 1 to 256 printable ASCII characters.');
  // In request headers, the trace context may differ between attempts with the same id.
  const headers = { ...currentTraceContext(transport.options.traceContext), ...(id && { 'Idempotency-Key': id }) };
  const body = toJson({ ...fields, events: fields.events.map(encodeBytes) });
  const request = { method: 'POST', path: transport.path(['transaction']), body, headers, expects: 'committed' };
  const { repeated = false } = await transport.send<Partial<TransactionReceipt>>(request, call);
  return { repeated };
}
