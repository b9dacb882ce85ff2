package io.ottla.replication.api;

import java.nio.ByteBuffer;

/** Builds journal entries for tests. */
public final class TestEntries {
  private TestEntries() {}

  /** Returns an entry in which both times are {@code timeMs}. */
  public static Entry of(long index, long term, long timeMs, ByteBuffer payload) {
    return new Entry(index, term, timeMs, timeMs, payload);
  }
}
