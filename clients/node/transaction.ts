import type { NewEvent } from './events.js';
import { currentTraceContext } from './trace.js';
import type { Transport } from './transport.js';

/** An event of a transaction. It has no `id`, because the transaction is deduplicated as a whole. @stable */
export type TransactionEvent = Omit<NewEvent, 'id'> & { topic: string };

/** `repeated` is true if an earlier request had committed the transaction. @stable */
export type TransactionReceipt = { repeated: boolean };

/**
 * Commits a transaction, with retries.
 *
 * @param fields the events and, unless there is an `id`, the sequence, lease or cursor that identifies a retry
 * @param id the idempotency key
 */
export async function commitTransaction(transport: Transport, fields: object, id?: string): Promise<TransactionReceipt> {
  if (id !== undefined && !/^[ -~]{1,256}$/.test(id)) throw new TypeError('The id must have 1 to 256 printable ASCII characters.');
  // In request headers, the trace context may differ between attempts with the same id.
  const headers = { ...currentTraceContext(transport.options.traceContext), ...(id && { 'Idempotency-Key': id }) };
  const body = JSON.stringify(fields);
  const send = () => transport.request<Partial<TransactionReceipt>>('POST', transport.path(['transaction']), body, undefined, headers);
  const { repeated = false } = await transport.retry(send);
  return { repeated };
}
