package io.ottla.security.audit;

import static io.ottla.security.audit.LogValues.UNKNOWN;
import static io.ottla.security.audit.LogValues.abbreviate;
import static io.ottla.security.audit.LogValues.escape;
import static io.ottla.security.audit.LogValues.hideTokens;
import static io.ottla.security.audit.LogValues.sanitize;

import io.ottla.platform.concurrent.LogThrottle;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditedRequest.Origin;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the entries of {@link AuditedRequest}s, and keeps this process's most recent ones in
 * memory, even if the logger is disabled. Each outcome is bounded separately, so that repeated
 * denials or failures cannot evict the changes. Thread-safe.
 */
public final class AuditLog {
  /** The logger name. Set its level to INFO to enable the audit log. */
  public static final String LOGGER = "audit";

  /** The number of entries retained per outcome. */
  public static final int MAX_ENTRIES_PER_OUTCOME = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  /** For how long an unchanged webhook that is read again, as the console does, is not logged. */
  static final Duration REPEATED_READ_WINDOW = Duration.ofMinutes(5);

  /** The entries per minute for the requests of one address or owner without permissions. */
  private static final int MAX_UNAUTHORIZED_PER_MINUTE = 10;

  private final LogThrottle addressThrottle = new LogThrottle(MAX_UNAUTHORIZED_PER_MINUTE);
  private final LogThrottle ownerThrottle = new LogThrottle(MAX_UNAUTHORIZED_PER_MINUTE);
  private final InstantSource clock;
  private final Instant since;

  /** The entries with each outcome, oldest first. Guarded by {@code this}. */
  private final Map<AuditOutcome, Deque<SequencedEntry>> entriesByOutcome =
      new EnumMap<>(AuditOutcome.class);

  /** Guarded by {@code this}. */
  private long nextSequence;

  /**
   * An entry with a sequence number. Timestamps cannot order entries, because the clock may jump.
   */
  private record SequencedEntry(long sequence, AuditEntry entry) {}

  /** What an entry says about its operation. {@link AuditEntry} describes the components. */
  record Details(
      OperationType type,
      String cluster,
      String resource,
      Map<String, String> fields,
      String error) {
    static Details ofRequest(String error) {
      return new Details(OperationType.REQUEST, "", "", Map.of(), error);
    }
  }

  /** Creates an empty log. */
  public AuditLog() {
    this(InstantSource.system());
  }

  AuditLog(InstantSource clock) {
    this.clock = clock;
    this.since = clock.instant().truncatedTo(ChronoUnit.MILLIS);
    for (AuditOutcome outcome : AuditOutcome.values()) {
      entriesByOutcome.put(outcome, new ArrayDeque<>());
    }
  }

  /** Returns the time at which recording started. */
  public Instant since() {
    return since;
  }

  /**
   * Records that the server has found a change to a file of tokens or certificates.
   *
   * @param fields what the new contents are or change, without secrets
   * @param error why the contents were rejected; empty if they are now in use
   */
  public void writeReload(Path file, Map<String, String> fields, String error) {
    write(
        error.isEmpty() ? AuditOutcome.CHANGED : AuditOutcome.FAILED,
        new Details(OperationType.FILE_RELOAD, "", file.toString(), fields, error),
        new Origin(Optional.empty(), "", "file", "", ""));
  }

  /** Writes an entry, and blocks until its line is logged. */
  void write(AuditOutcome outcome, Details details, Origin origin) {
    Map<String, String> fields = new LinkedHashMap<>();
    Optional<Permissions> permissions = origin.principal().map(Principal::permissions);
    if (permissions.map(Permissions::isEmpty).orElse(true)
        && details.type() == OperationType.REQUEST) {
      LogThrottle throttle = permissions.isPresent() ? ownerThrottle : addressThrottle;
      if (!throttle.tryAcquire(
          permissions.map(each -> each.owner().id()).orElse(origin.remote()))) {
        return;
      }
      long omitted = throttle.takeOmitted();
      if (omitted > 0) {
        fields.put("omitted", Long.toString(omitted));
      }
    }
    details.fields().forEach((name, value) -> fields.put(name, abbreviate(value)));
    AuditEntry entry =
        new AuditEntry(
            clock.instant().truncatedTo(ChronoUnit.MILLIS),
            outcome,
            details.type(),
            abbreviate(details.cluster()),
            abbreviate(hideTokens(details.resource())),
            Collections.unmodifiableMap(fields),
            details.error(),
            abbreviate(origin.principal().map(Principal::name).orElse(UNKNOWN)),
            origin.principal().map(Principal::credentialId).orElse(UNKNOWN),
            origin.remote(),
            origin.protocol(),
            sanitize(origin.method()),
            sanitize(hideTokens(origin.path())));
    if (add(entry)) {
      LOG.atInfo()
          .addKeyValue("operation", entry.operation().text())
          .addKeyValue("cluster", escape(entry.cluster()))
          .addKeyValue("resource", escape(entry.resource()))
          .addKeyValue("fields", toJson(fields))
          .addKeyValue("error", entry.error())
          .addKeyValue("caller", escape(entry.caller()))
          .addKeyValue("credential", escape(entry.credential()))
          .addKeyValue("remote", entry.remote())
          .addKeyValue("protocol", entry.protocol())
          .addKeyValue("method", entry.method())
          .addKeyValue("path", entry.path())
          .log(outcome.text());
    }
  }

  private static String toJson(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> "\"%s\":\"%s\"".formatted(escape(field.getKey()), escape(field.getValue())))
        .collect(Collectors.joining(",", "{", "}"));
  }

  /**
   * Adds an entry, evicting the oldest entry with the same outcome if the limit is reached.
   *
   * @return false if the entry was dropped as a repeated read
   */
  private synchronized boolean add(AuditEntry entry) {
    if (entry.operation() == OperationType.WEBHOOK_READ && isRepeated(entry)) {
      return false;
    }
    Deque<SequencedEntry> entries = entriesByOutcome.get(entry.outcome());
    if (entries.size() == MAX_ENTRIES_PER_OUTCOME) {
      entries.removeFirst();
    }
    entries.addLast(new SequencedEntry(nextSequence++, entry));
    return true;
  }

  /** Returns whether the same client has recently read the same, and nothing has changed since. */
  private boolean isRepeated(AuditEntry read) {
    SequencedEntry lastChange = entriesByOutcome.get(AuditOutcome.CHANGED).peekLast();
    return entriesByOutcome.get(read.outcome()).stream()
        .filter(earlier -> lastChange == null || earlier.sequence() > lastChange.sequence())
        .map(SequencedEntry::entry)
        .anyMatch(earlier ->
            earlier.operation() == read.operation()
                && earlier.cluster().equals(read.cluster())
                && earlier.resource().equals(read.resource())
                && earlier.fields().equals(read.fields())
                && earlier.caller().equals(read.caller())
                && earlier.credential().equals(read.credential())
                && earlier.remote().equals(read.remote())
                && earlier.time().plus(REPEATED_READ_WINDOW).isAfter(read.time()));
  }

  /** Returns a page of the entries with the given outcomes, newest first. */
  public synchronized Page<AuditEntry> newest(Set<AuditOutcome> outcomes, PageRequest page) {
    return page.select(
            outcomes.stream().flatMap(outcome -> entriesByOutcome.get(outcome).stream()),
            entry -> PageRequest.descending(entry.sequence()))
        .map(SequencedEntry::entry);
  }
}
