package io.ottla.service.consumer.stream;

import io.ottla.service.consumer.poll.EventIds;

/** The name of the only place in a part without events. Immutable. */
@SuppressWarnings("ArrayRecordComponent") // handed on, never compared
record FixedIds(byte[] start) implements EventIds {
  @Override
  public byte[] after(int index, long nextOffset) {
    throw new IllegalStateException("there are no events");
  }
}
