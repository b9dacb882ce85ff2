/** The route of an event with neither partition, key nor id. */
export const ANY_PARTITION = Symbol('any partition');

/** What determines an event's partition: its number, or the key or id that the server hashes. Null if the server encodes the key. */
export type Route = number | string | Uint8Array | typeof ANY_PARTITION | null;

export interface Routed {
  /** The position among the producer's events, in the order of their sends. */
  number: number;
  sizeBytes: number;
  route: Route;
  /** The partition of an event with `ANY_PARTITION`, once it has been in a split lane. Later events may have overtaken it in the others. */
  chosenPartition?: number;
}

/** The events of some partitions. */
export type Lane<E> = { waiting: E[]; inFlight: E[] };

const MAX_LANES = 5;

/** The backlog that is worth several requests. */
const SPLIT_BYTES = 64 << 10;

/**
 * The incomplete events of a producer, in FIFO queues called lanes.
 *
 * Invariant: a lane has at most one batch in flight, and all events of a partition are in the same lane. Requests may therefore be lost,
 * retried and reordered without changing the order within a partition. Events change lanes only while nothing is in flight. One lane holds
 * all events unless there is a backlog, so that a low rate needs few requests. It also does once an event's partition was unknown.
 */
export class Lanes<E extends Routed> {
  readonly #lanes: Lane<E>[] = Array.from({ length: MAX_LANES }, () => ({ waiting: [], inFlight: [] }));
  /** The partition count by which events are assigned to lanes; 1 puts all into the first. */
  #splitCount = 1;
  #hasHadUnknownRoute = false;
  #waitingBytes = 0;

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  get hasBacklog(): boolean {
    return this.#waitingBytes >= SPLIT_BYTES;
  }

  /** The number of the oldest incomplete event, or Infinity. */
  get firstIncomplete(): number {
    return Math.min(...this.#lanes.map((lane) => (lane.inFlight[0] ?? lane.waiting[0])?.number ?? Infinity));
  }

  /** Adds an event, and returns whether it is the only one that waits in its lane. */
  add(event: E): boolean {
    this.#waitingBytes += event.sizeBytes;
    this.#hasHadUnknownRoute ||= event.route === null;
    return this.#assignLane(event).waiting.push(event) === 1;
  }

  #assignLane(event: E): Lane<E> {
    if (event.route === ANY_PARTITION && this.#splitCount > 1) event.chosenPartition ??= event.number % this.#splitCount;
    // The server rejects an invalid partition number.
    return (this.#splitCount > 1 && this.#lanes[partitionOf(event, this.#splitCount) % MAX_LANES]) || this.#lanes[0];
  }

  /** Returns whether the server has stored an event in another partition than its lane assumes. */
  isMisrouted(event: E, partition: number): boolean {
    return this.#splitCount > 1 && partitionOf(event, this.#splitCount) !== partition;
  }

  /**
   * Returns the lane with the oldest event that may be sent now. If nothing is in flight, first splits or merges the lanes to suit the
   * backlog. Otherwise, no lane may send while they are based on an outdated partition count.
   *
   * @param partitionCount the current count, or 1 if it is unknown
   */
  next(partitionCount: number): Lane<E> | undefined {
    const maxSplitCount = this.#hasHadUnknownRoute ? 1 : partitionCount;
    if (this.#lanes.every((lane) => lane.inFlight.length === 0)) this.#reroute(this.hasBacklog ? maxSplitCount : 1);
    else if (this.#splitCount !== maxSplitCount) return undefined;
    const ready = this.#lanes.filter((lane) => lane.inFlight.length === 0 && lane.waiting.length > 0);
    return ready.sort((a, b) => a.waiting[0].number - b.waiting[0].number)[0];
  }

  #reroute(splitCount: number): void {
    if (splitCount === this.#splitCount) return;
    const events = this.#lanes.flatMap((lane) => lane.waiting.splice(0)).sort((a, b) => a.number - b.number);
    this.#splitCount = splitCount;
    for (const event of events) this.#assignLane(event).waiting.push(event);
  }

  /** Puts a lane's next batch in flight. It has at least one event. */
  beginBatch(lane: Lane<E>, maxBytes: number): void {
    const [first] = lane.waiting;
    let count = 0;
    let bytes = 0;
    for (const event of lane.waiting) {
      if (event !== first && bytes + event.sizeBytes > maxBytes) break;
      count++;
      bytes += event.sizeBytes;
    }
    lane.inFlight = lane.waiting.splice(0, count);
    this.#waitingBytes -= bytes;
  }
}

function partitionOf({ route, chosenPartition }: Routed, partitionCount: number): number {
  if (route === ANY_PARTITION) return chosenPartition ?? -1;
  if (route === null || typeof route === 'number') return route ?? 0;
  return (murmur2(typeof route === 'string' ? Buffer.from(route) : route) & 0x7fffffff) % partitionCount;
}

/** Computes Austin Appleby's 32-bit MurmurHash2, with the seed of Kafka's clients. */
function murmur2(bytes: Uint8Array): number {
  const m = 0x5bd1e995;
  let hash = 0x9747b28c ^ bytes.length;
  for (let i = 0; i < bytes.length; i += 4) {
    // A byte past the end is undefined, which counts as 0.
    const word = bytes[i] | (bytes[i + 1] << 8) | (bytes[i + 2] << 16) | (bytes[i + 3] << 24);
    const k = Math.imul(word, m);
    hash = i + 4 <= bytes.length ? Math.imul(hash, m) ^ Math.imul(k ^ (k >>> 24), m) : Math.imul(hash ^ word, m);
  }
  hash = Math.imul(hash ^ (hash >>> 13), m);
  return hash ^ (hash >>> 15);
}
