package io.ottla.state.datagroup;

/**
 * How far an erasure by key has got in one partition. Immutable.
 *
 * @param nextOffset no record below this offset has one of its keys any longer
 * @param erasedEvents the number of committed records that it has removed
 * @param hasOtherKeyEncodings whether it has retained a committed record whose key is encoded
 *     unlike all of its own, or is one of its own as an Avro string
 * @param hiddenBelow no record below this offset may be read until {@code nextOffset} has reached
 *     it, because a restore has brought back records that were erased. Otherwise 0
 */
public record ErasureProgress(
    long nextOffset, long erasedEvents, boolean hasOtherKeyEncodings, long hiddenBelow) {
  public static final ErasureProgress NONE = new ErasureProgress(0, 0);

  public ErasureProgress(long nextOffset, long erasedEvents) {
    this(nextOffset, erasedEvents, false, 0);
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
        hasOtherKeyEncodings || step.hasOtherKeyEncodings,
        Math.max(hiddenBelow, step.hiddenBelow));
  }
}
