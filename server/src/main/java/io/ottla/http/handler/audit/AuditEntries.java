package io.ottla.http.handler.audit;

import io.ottla.http.handler.audit.AuditEntry.AuditOutcome;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An in-memory buffer of this process's most recent audit log entries. Changes and denied requests
 * are bounded separately, so that repeated denials cannot evict the changes. Thread-safe.
 */
public final class AuditEntries {
  /** The number of entries retained per outcome. Each entry is small. */
  static final int MAX_ENTRIES_PER_OUTCOME = 1_000;

  private final Instant since = Instant.now().truncatedTo(ChronoUnit.MILLIS);

  /** The entries with each outcome, oldest first. Guarded by {@code this}. */
  private final Map<AuditOutcome, Deque<SequencedEntry>> entriesByOutcome =
      new EnumMap<>(AuditOutcome.class);

  /** Guarded by {@code this}. */
  private long nextSequence;

  /**
   * An entry with a sequence number. Timestamps cannot order entries, because the clock may jump.
   */
  private record SequencedEntry(long sequence, AuditEntry entry) {}

  /** Creates an empty buffer. */
  public AuditEntries() {
    for (AuditOutcome outcome : AuditOutcome.values()) {
      entriesByOutcome.put(outcome, new ArrayDeque<>());
    }
  }

  /** Returns the time at which recording started. */
  Instant since() {
    return since;
  }

  /** Adds an entry, evicting the oldest entry with the same outcome if the limit is reached. */
  public synchronized void add(AuditEntry entry) {
    Deque<SequencedEntry> entries = entriesByOutcome.get(entry.outcome());
    if (entries.size() == MAX_ENTRIES_PER_OUTCOME) {
      entries.removeFirst();
    }
    entries.addLast(new SequencedEntry(nextSequence++, entry));
  }

  /** Returns up to {@code maxEntries} entries with the given outcomes, newest first. */
  synchronized List<AuditEntry> newest(Set<AuditOutcome> outcomes, int maxEntries) {
    return outcomes.stream()
        .flatMap(outcome -> entriesByOutcome.get(outcome).stream())
        .sorted(Comparator.comparingLong(SequencedEntry::sequence).reversed())
        .limit(maxEntries)
        .map(SequencedEntry::entry)
        .toList();
  }
}
