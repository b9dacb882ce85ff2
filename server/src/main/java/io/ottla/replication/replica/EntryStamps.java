package io.ottla.replication.replica;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The stamps that tell a leader's entries from bytes that a client made up. A stamp is a random
 * number, the same for all entries of a term. Nobody outside gets to know it. Thread-safe.
 */
final class EntryStamps {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final AtomicReference<TermStamp> newest = new AtomicReference<>(new TermStamp(-1, 0));

  private record TermStamp(long term, long value) {}

  /**
   * Returns the stamp of a term, or of a newer term if there is one. A round of an older term gets
   * no index, so its stamp does not matter.
   */
  long of(long term) {
    TermStamp now = newest.get();
    if (now.term() < term) {
      TermStamp fresh = new TermStamp(term, RANDOM.nextLong());
      now = newest.updateAndGet(old -> old.term() >= term ? old : fresh);
    }
    return now.value();
  }
}
