package io.ottla.service.coordinator;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The events on which the consumers of one coordinator's groups have failed. They are kept only in
 * memory, because an error can quote its event. A new coordinator learns them from the next report.
 *
 * <p>A data group keeps 256 reports of about 1 KiB, and evicts the oldest of the owner with the
 * most. An error of more than 200 characters is rejected.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>There is at most one report per group and partition, and {@link #MAX_REPORTS} in total.
 *   <li>A report is returned only while the group's committed offset in its partition has not been
 *       written since. So a commit, a reset or the group's deletion ends it without a call here.
 *   <li>It also ends when its event is deleted, when an erasure in its topic completes, when the
 *       group changes to a Kafka protocol, and after {@link #MAX_AGE} without a repetition.
 * </ul>
 *
 * <p>Thread-safe. The monitor guards {@code reports}, and is not held while calling {@link Logs}.
 */
public final class FailureReports {
  static final int MAX_REPORTS = 256;
  static final Duration MAX_AGE = Duration.ofDays(1);

  private final Logs logs;
  private final LongSupplier clockMs;

  /** In the order of their last repetition. */
  private final Map<Key, Report> reports = new LinkedHashMap<>();

  /** What the reports depend on besides their groups. */
  interface Logs {
    /** Returns false if the topic, or the events up to this offset, are known to be deleted. */
    boolean retains(TopicPartition partition, long offset);

    /** Returns when the topic's latest known erasure was completed, or 0 if there is none. */
    long lastErasureMs(UUID topicId);
  }

  /**
   * An event on which a group's consumers have failed. Immutable.
   *
   * @param error that of the latest report
   * @param count the number of reports
   * @param firstMs the time of the first report, by the guarded clock
   * @param lastMs the time of the latest report, by the guarded clock
   */
  public record Failure(
      TopicPartition partition, long offset, String error, long count, long firstMs, long lastMs) {}

  private record Key(String group, TopicPartition partition) {}

  /** A failure, and the state in which it was reported. */
  private record Report(
      Failure failure,
      Owner owner,
      long groupCreatedAtMs,
      Optional<CommittedOffset> committed,
      long lastErasureMs) {}

  FailureReports(Logs logs, LongSupplier clockMs) {
    this.logs = logs;
    this.clockMs = clockMs;
  }

  /**
   * Records a failure, in place of any other in the partition. At the limit, evicts the oldest
   * report of the owner that has the most.
   *
   * @param group the applied state of a group that has a header
   */
  public void add(Group group, TopicPartition partition, long offset, String error) {
    long nowMs = clockMs.getAsLong();
    Optional<Failure> earlier = find(group, partition).filter(found -> found.offset == offset);
    var failure =
        new Failure(
            partition,
            offset,
            error,
            earlier.map(Failure::count).orElse(0L) + 1,
            earlier.map(Failure::firstMs).orElse(nowMs),
            nowMs);
    var report =
        new Report(
            failure,
            group.owner(),
            group.header().orElseThrow().createdAtMs(),
            group.offset(partition),
            logs.lastErasureMs(partition.topicId()));
    var key = new Key(group.name(), partition);
    synchronized (this) {
      reports.remove(key);
      reports.put(key, report);
      if (reports.size() > MAX_REPORTS) {
        evictOne();
      }
    }
  }

  private void evictOne() {
    Map<Owner, Integer> counts = new HashMap<>();
    reports.values().forEach(report -> counts.merge(report.owner, 1, Integer::sum));
    int largest = Collections.max(counts.values());
    reports.entrySet().stream()
        .filter(entry -> counts.getOrDefault(entry.getValue().owner, 0) == largest)
        .map(Map.Entry::getKey)
        .findFirst()
        .ifPresent(reports::remove);
  }

  /** Returns the current failure in a partition, given the group's applied state. */
  public Optional<Failure> find(Group group, TopicPartition partition) {
    Optional<Report> report;
    synchronized (this) {
      report = Optional.ofNullable(reports.get(new Key(group.name(), partition)));
    }
    return report.filter(found -> isCurrent(found, group)).map(Report::failure);
  }

  /** Returns a group's current failures, the earliest first, given its applied state. */
  public List<Failure> list(Group group) {
    List<Report> ofGroup;
    synchronized (this) {
      ofGroup =
          reports.entrySet().stream()
              .filter(entry -> entry.getKey().group.equals(group.name()))
              .map(Map.Entry::getValue)
              .toList();
    }
    return ofGroup.stream()
        .filter(report -> isCurrent(report, group))
        .map(Report::failure)
        .sorted(Comparator.comparingLong(Failure::firstMs))
        .toList();
  }

  /**
   * Frees the reports that have ended.
   *
   * @param groups returns a group's applied state, or empty if this node does not coordinate it
   */
  void removeEnded(Function<String, Optional<Group>> groups) {
    snapshot()
        .forEach((key, report) -> {
          if (groups.apply(key.group).filter(group -> isCurrent(report, group)).isEmpty()) {
            remove(key, report);
          }
        });
  }

  private synchronized Map<Key, Report> snapshot() {
    return Map.copyOf(reports);
  }

  private synchronized void remove(Key key, Report report) {
    reports.remove(key, report);
  }

  private boolean isCurrent(Report report, Group group) {
    Failure failure = report.failure;
    return group
            .header()
            .filter(header -> header.createdAtMs() == report.groupCreatedAtMs)
            .filter(header -> header.protocol().equals(GroupHeader.OTTLA))
            .isPresent()
        && group.offset(failure.partition).equals(report.committed)
        && clockMs.getAsLong() - failure.lastMs < MAX_AGE.toMillis()
        && logs.retains(failure.partition, failure.offset)
        && logs.lastErasureMs(failure.partition.topicId()) <= report.lastErasureMs;
  }
}
