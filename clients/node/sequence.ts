/** The request fields by which the server recognizes the retries of one request. */
export type Sequence = { producer_uuid: string; sequence: number };

/** `openNumbers` are those of the requests that may still be retried, lowest first. */
type SequenceSource = { uuid: string; nextNumber: number; openNumbers: Set<number> };

/** Stands for the topic of a transaction. It is not the name of any topic. */
export const TRANSACTIONS = '';

/** How many of a producer's latest sequences the server guarantees to remember. */
const WINDOW = 16;

/** They belong to the process, so that short-lived clients add no state to the server. */
const sourcesByTopic = new Map<string, SequenceSource[]>();

/**
 * Calls `send` with a new sequence, which is open until `send` has completed.
 *
 * Invariants: no two requests get the same UUID and number for the same topic. While a sequence is open, its UUID gets fewer than `WINDOW`
 * higher ones, so the server still remembers it. Further requests use another UUID.
 */
export async function withSequence<T>(topic: string, send: (sequence: Sequence) => Promise<T>): Promise<T> {
  const source = sourceWithSpace(topic);
  const number = source.nextNumber++;
  source.openNumbers.add(number);
  try {
    return await send({ producer_uuid: source.uuid, sequence: number });
  } finally {
    source.openNumbers.delete(number);
  }
}

function sourceWithSpace(topic: string): SequenceSource {
  const sources = sourcesByTopic.get(topic) ?? [];
  let source = sources.find(({ nextNumber, openNumbers: [oldest = nextNumber] }) => nextNumber - oldest < WINDOW);
  if (!source) {
    source = { uuid: crypto.randomUUID(), nextNumber: 0, openNumbers: new Set() };
    sourcesByTopic.set(topic, [...sources, source]);
  }
  return source;
}
