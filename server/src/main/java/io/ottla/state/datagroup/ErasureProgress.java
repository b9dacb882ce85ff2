package io.ottla.state.datagroup;

import io.ottla.state.producer.CorruptEntryException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * How far an erasure by key has got in one partition. Immutable.
 *
 * @param nextOffset no record below this offset has one of its keys any longer
 * @param erasedEvents the number of committed records that it has removed
 * @param hiddenBelow no record below this offset may be read until {@code nextOffset} has reached
 *     it, because a restore has brought back records that were erased. Otherwise 0
 */
public record ErasureProgress(long nextOffset, long erasedEvents, long hiddenBelow) {
  public static final ErasureProgress NONE = new ErasureProgress(0, 0);

  /** The size of an erasure's id and progress in a journal entry or checkpoint. */
  private static final int ENTRY_BYTES = 5 * Long.BYTES;

  public ErasureProgress(long nextOffset, long erasedEvents) {
    this(nextOffset, erasedEvents, 0);
  }

  /** Returns the lowest offset that this erasure allows to be read. */
  long readableFrom() {
    return nextOffset < hiddenBelow ? hiddenBelow : 0;
  }

  /** Returns the progress after a step, whose count is added. */
  ErasureProgress plus(ErasureProgress step) {
    return new ErasureProgress(
        Math.max(nextOffset, step.nextOffset),
        erasedEvents + step.erasedEvents,
        Math.max(hiddenBelow, step.hiddenBelow));
  }

  static int sizeBytes(Map<UUID, ErasureProgress> byErasure) {
    return Integer.BYTES + byErasure.size() * ENTRY_BYTES;
  }

  /**
   * Writes {@code int count | count × (long id msb, lsb | long nextOffset, erasedEvents,
   * hiddenBelow)}.
   */
  static void write(Map<UUID, ErasureProgress> byErasure, ByteBuffer out) {
    out.putInt(byErasure.size());
    new TreeMap<>(byErasure)
        .forEach(
            (id, progress) -> {
              out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
              out.putLong(progress.nextOffset)
                  .putLong(progress.erasedEvents)
                  .putLong(progress.hiddenBelow);
            });
  }

  static Map<UUID, ErasureProgress> read(ByteBuffer in) throws CorruptEntryException {
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / ENTRY_BYTES) {
      throw new CorruptEntryException("malformed erasure progress: count=" + count);
    }
    Map<UUID, ErasureProgress> byErasure = new HashMap<>();
    for (int i = 0; i < count; i++) {
      byErasure.put(
          new UUID(in.getLong(), in.getLong()),
          new ErasureProgress(in.getLong(), in.getLong(), in.getLong()));
    }
    return Map.copyOf(byErasure);
  }
}
