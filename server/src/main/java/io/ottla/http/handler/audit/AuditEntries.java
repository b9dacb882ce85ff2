package io.ottla.http.handler.audit;

import io.ottla.http.handler.audit.AuditEntry.AuditKind;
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
 * The newest entries of this process' audit log, in memory. The changes and the refusals have a
 * bound each, so that a caller who is refused again and again does not displace the changes.
 * Thread-safe.
 */
public final class AuditEntries {
  /** The number of entries of each kind that are kept. Their texts are short. */
  static final int MOST_OF_A_KIND = 1_000;

  private final Instant since = Instant.now().truncatedTo(ChronoUnit.MILLIS);

  /** The entries of each kind, the oldest first. Guarded by this. */
  private final Map<AuditKind, Deque<NumberedEntry>> kept = new EnumMap<>(AuditKind.class);

  /** The number of the next entry. Guarded by this. */
  private long next;

  /** An entry with its place among all entries, as clocks may jump. */
  private record NumberedEntry(long number, AuditEntry entry) {}

  /** Creates a list without entries. */
  public AuditEntries() {
    for (AuditKind outcome : AuditKind.values()) {
      kept.put(outcome, new ArrayDeque<>());
    }
  }

  /** The time from which on entries were kept. */
  Instant since() {
    return since;
  }

  /** Adds an entry. The oldest of its kind is forgotten if there are too many. */
  public synchronized void add(AuditEntry entry) {
    Deque<NumberedEntry> ofKind = kept.get(entry.outcome());
    if (ofKind.size() == MOST_OF_A_KIND) {
      ofKind.removeFirst();
    }
    ofKind.addLast(new NumberedEntry(next++, entry));
  }

  /** Returns the newest entries of these kinds, at most {@code most} of them, the newest first. */
  synchronized List<AuditEntry> newest(Set<AuditKind> outcomes, int most) {
    return outcomes.stream()
        .flatMap(outcome -> kept.get(outcome).stream())
        .sorted(Comparator.comparingLong(NumberedEntry::number).reversed())
        .limit(most)
        .map(NumberedEntry::entry)
        .toList();
  }
}
