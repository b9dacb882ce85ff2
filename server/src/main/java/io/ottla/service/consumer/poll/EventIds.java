package io.ottla.service.consumer.poll;

/**
 * Names the places in a stream of events, so that a later read continues exactly there. A name is a
 * consumer's cursor or the next offset of a partition. One owner at a time.
 */
public interface EventIds {
  /** Returns the name of the place before the first event, in ASCII. */
  byte[] start();

  /**
   * Returns the name of the place after an event and all events before it.
   *
   * @param index the index of the event's {@link PollResult.PartitionRecords} in the answer; never
   *     lower than in the call before
   * @param nextOffset the offset after the event
   * @return ASCII, in a new array
   */
  byte[] after(int index, long nextOffset);
}
