package io.ottla.service.consumer.poll;

/**
 * Generates ids for the positions in an event stream, from which a later read can resume exactly.
 * An id is either a cursor or the next offset of a partition. Not thread-safe.
 */
public interface EventIds {
  /** Returns the id of the position before the first event, in ASCII. */
  byte[] start();

  /**
   * Returns the id of the position immediately after an event.
   *
   * @param index the index of the event's {@link PollResult.PartitionRecords} in the result; must
   *     not decrease between calls
   * @param nextOffset the offset after the event
   * @return the id in ASCII, in a new array
   */
  byte[] after(int index, long nextOffset);
}
