package io.ottla.service.consumer.stream;

import io.ottla.service.consumer.poll.EventIds;

/** The ids of a chunk without events, which has only a start position. Immutable. */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record FixedIds(byte[] start) implements EventIds {
  @Override
  public byte[] after(int index, long nextOffset) {
    throw new IllegalStateException("the chunk has no events");
  }
}
