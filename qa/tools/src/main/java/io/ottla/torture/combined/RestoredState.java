package io.ottla.torture.combined;

import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * The contents of a restored cluster, which must satisfy these invariants:
 *
 * <ul>
 *   <li>Each write is stored completely and once, or not at all. No rejected write is stored.
 *   <li>Each write that was confirmed before the restore point is stored.
 *   <li>If a write is stored, so are its inputs, and all writes confirmed before it was sent.
 *   <li>Committed offsets and accepted jobs match the inputs of the stored transactions.
 * </ul>
 *
 * <p>It may show violations until the cluster has completed the transactions that were decided at
 * the restore point. Immutable.
 *
 * @param committedOffsets the offsets of each consumer group in the jobs topic, by partition
 * @param acceptedJobs the number of jobs that the transactional queue has accepted
 */
record RestoredState(
    List<Observation> log,
    Map<Subscriber, Map<Integer, Long>> committedOffsets,
    long acceptedJobs) {
  /**
   * A restore that replaced the running cluster. All times are epoch times.
   *
   * @param lostAtMs a time between the end of the old cluster and the start of the restore
   */
  record Rollback(long restorePointMs, long lostAtMs, long restoredAtMs) {
    /** Returns whether this rollback allows the write to be missing at the given time. */
    boolean mayHaveDiscarded(TimedWrite write, long timeMs) {
      return lostAtMs <= timeMs
          && restorePointMs <= write.confirmedAtMs()
          && write.confirmedAtMs() <= restoredAtMs;
    }

    /** Returns whether the write may have been stored at the given time, and rolled back later. */
    boolean mayHaveAbandoned(TimedWrite write, long timeMs) {
      return restorePointMs < timeMs && timeMs < lostAtMs && write.sentAtMs() < lostAtMs;
    }
  }

  static RestoredState read(FailoverClient client) throws IOException, InterruptedException {
    Map<Subscriber, Map<Integer, Long>> offsets = new EnumMap<>(Subscriber.class);
    for (Subscriber group : List.of(Subscriber.HTTP_GROUP, Subscriber.KAFKA_GROUP)) {
      Map<Integer, Long> byPartition = new HashMap<>();
      String path = "/offset?topic=" + Event.JOBS + "&group=" + group.id();
      for (JsonNode row : client.get(path).expect(200).required("partitions")) {
        byPartition.put(row.required("partition").asInt(), row.path("committed").asLong(0));
      }
      offsets.put(group, byPartition);
    }
    JsonNode queue = client.get("/queue/" + Subscriber.UNORDERED_QUEUE.id()).expect(200);
    return new RestoredState(
        FinalState.readLog(client), offsets, queue.required("accepted").asLong());
  }

  /** Returns the violated invariants, for a restore point at the given epoch time. */
  List<Violation> verify(List<TimedWrite> history, long timeMs, List<Rollback> rollbacks) {
    List<Violation> violations = new ArrayList<>();
    List<TimedWrite> stored = storedWrites(history, timeMs, rollbacks, violations);
    long lastSentAtMs = stored.stream().mapToLong(TimedWrite::sentAtMs).max().orElse(0);
    Set<TimedWrite> missing = new LinkedHashSet<>(history);
    stored.forEach(missing::remove);
    for (TimedWrite write : missing) {
      if (rollbacks.stream().anyMatch(rollback -> rollback.mayHaveDiscarded(write, timeMs))) {
        continue;
      }
      if (write.confirmedAtMs() < timeMs) {
        violations.add(new Violation(Anomaly.LOST_WRITE, write.toString()));
      } else if (write.confirmedAtMs() < lastSentAtMs) {
        violations.add(
            new Violation(
                Anomaly.CAUSAL_GAP, write + " is missing, unlike a write sent at " + lastSentAtMs));
      }
    }
    committedOffsets.forEach((group, offsets) ->
        checkOffsets(group, offsets, inputs(group, stored, violations), violations));
    int processed = inputs(Subscriber.UNORDERED_QUEUE, stored, violations).size();
    if (processed != acceptedJobs) {
      violations.add(
          new Violation(
              Anomaly.WRONG_QUEUE_STATE,
              acceptedJobs + " jobs are accepted, but " + processed + " have results"));
    }
    return violations;
  }

  /** Returns the writes that may have committed, and of which any event is stored. */
  private List<TimedWrite> storedWrites(
      List<TimedWrite> history, long timeMs, List<Rollback> rollbacks, List<Violation> violations) {
    Set<String> unmatched = new HashSet<>();
    for (Observation event : log) {
      if (!unmatched.add(event.name())) {
        violations.add(new Violation(Anomaly.DUPLICATE, event.toString()));
      }
    }
    List<TimedWrite> stored = new ArrayList<>();
    for (TimedWrite write : history) {
      List<String> names = write.write().events().stream().map(Event::name).toList();
      if (names.stream().noneMatch(unmatched::contains)) {
        continue;
      }
      if (!unmatched.containsAll(names)) {
        violations.add(new Violation(Anomaly.PARTIAL_TRANSACTION, write.toString()));
      }
      // A write that was rejected after a rollback may be in a restore point that was abandoned.
      if (write.outcome() == Outcome.NOT_COMMITTED
          && rollbacks.stream().noneMatch(rollback -> rollback.mayHaveAbandoned(write, timeMs))) {
        violations.add(new Violation(Anomaly.ABORTED_READ, write.toString()));
      } else {
        stored.add(write);
      }
      names.forEach(unmatched::remove);
    }
    unmatched.forEach(name -> violations.add(new Violation(Anomaly.PHANTOM, name)));
    return stored;
  }

  /** Returns the jobs that the stored transactions of a subscriber have processed. */
  private Set<String> inputs(
      Subscriber processor, List<TimedWrite> stored, List<Violation> violations) {
    Set<String> names = log.stream().map(Observation::name).collect(Collectors.toSet());
    Set<String> inputs = new HashSet<>();
    for (TimedWrite write : stored) {
      if (write.write().processor() != processor) {
        continue;
      }
      for (String job : write.write().inputs()) {
        if (!names.contains(job)) {
          violations.add(new Violation(Anomaly.CAUSAL_GAP, job + " is missing for " + write));
        }
        if (!inputs.add(job)) {
          violations.add(new Violation(Anomaly.NOT_EXACTLY_ONCE, job + " is repeated by " + write));
        }
      }
    }
    return inputs;
  }

  private void checkOffsets(
      Subscriber group,
      Map<Integer, Long> offsets,
      Set<String> processed,
      List<Violation> violations) {
    for (Observation event : log) {
      Position position = Objects.requireNonNull(event.position());
      boolean isCommitted = position.offset() < offsets.getOrDefault(position.partition(), 0L);
      if (position.topic().equals(Event.JOBS) && isCommitted != processed.contains(event.name())) {
        String problem =
            isCommitted
                ? " has committed, but not processed "
                : " has processed, but not committed ";
        violations.add(new Violation(Anomaly.NOT_EXACTLY_ONCE, group.id() + problem + event));
      }
    }
  }
}
