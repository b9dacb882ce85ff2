package io.ottla.security.audit;

import static io.ottla.security.audit.LogValues.UNKNOWN;
import static io.ottla.security.audit.LogValues.sanitize;

import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.authentication.Principal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs administrative changes and denied requests, and keeps this process's most recent entries in
 * memory, even if the logger is disabled. Changes and denied requests are bounded separately, so
 * that repeated denials cannot evict the changes. Thread-safe.
 */
public final class AuditLog {
  /** The logger name. Set its level to INFO to enable the audit log. */
  public static final String LOGGER = "audit";

  /** The number of entries retained per outcome. Each entry is small. */
  public static final int MAX_ENTRIES_PER_OUTCOME = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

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

  /**
   * A request and its result, in the terms of its protocol. {@link AuditEntry} describes the
   * components. They may contain any characters, but no secrets or events. Immutable.
   */
  public record Operation(
      String protocol, String method, String path, String fields, String status) {}

  /** Creates an empty log. */
  public AuditLog() {
    for (AuditOutcome outcome : AuditOutcome.values()) {
      entriesByOutcome.put(outcome, new ArrayDeque<>());
    }
  }

  /** Returns the time at which recording started. */
  public Instant since() {
    return since;
  }

  /**
   * Writes an entry, and blocks until its line is logged.
   *
   * @param principal empty if the client is not authenticated
   * @param remote the client's IP address
   */
  public void write(
      AuditOutcome outcome, Optional<Principal> principal, String remote, Operation operation) {
    AuditEntry entry =
        new AuditEntry(
            Instant.now().truncatedTo(ChronoUnit.MILLIS),
            outcome,
            sanitize(principal.map(Principal::name).orElse(UNKNOWN)),
            principal.map(Principal::credentialId).orElse(UNKNOWN),
            remote,
            operation.protocol(),
            sanitize(operation.method()),
            sanitize(operation.path()),
            sanitize(operation.fields()),
            operation.status());
    add(entry);
    LOG.atInfo()
        .addKeyValue("caller", entry.caller())
        .addKeyValue("credential", entry.credential())
        .addKeyValue("remote", entry.remote())
        .addKeyValue("protocol", entry.protocol())
        .addKeyValue("method", entry.method())
        .addKeyValue("path", entry.path())
        .addKeyValue("fields", entry.fields())
        .addKeyValue("status", entry.status())
        .log(outcome.text());
  }

  /** Adds an entry, evicting the oldest entry with the same outcome if the limit is reached. */
  private synchronized void add(AuditEntry entry) {
    Deque<SequencedEntry> entries = entriesByOutcome.get(entry.outcome());
    if (entries.size() == MAX_ENTRIES_PER_OUTCOME) {
      entries.removeFirst();
    }
    entries.addLast(new SequencedEntry(nextSequence++, entry));
  }

  /** Returns up to {@code maxEntries} entries with the given outcomes, newest first. */
  public synchronized List<AuditEntry> newest(Set<AuditOutcome> outcomes, int maxEntries) {
    return outcomes.stream()
        .flatMap(outcome -> entriesByOutcome.get(outcome).stream())
        .sorted(Comparator.comparingLong(SequencedEntry::sequence).reversed())
        .limit(maxEntries)
        .map(SequencedEntry::entry)
        .toList();
  }
}
