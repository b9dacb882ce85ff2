package io.ottla.http.handler.queue;

import io.ottla.cluster.api.QueueQuery.Failures;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueState.Failure;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The fields of a queue's description that explain failures and blocked partitions. */
public record FailuresJson(List<FailureJson> recentFailures, List<BlockingJson> blockedBy) {
  record FailureJson(
      String topic, int partition, long offset, int delivery, Instant at, String reason) {
    static FailureJson of(QueuePartition partition, Failure failure) {
      return new FailureJson(
          partition.topic().name(),
          partition.key().partition(),
          failure.offset(),
          failure.delivery(),
          Instant.ofEpochMilli(failure.timeMs()),
          failure.reason());
    }
  }

  record BlockingJson(
      String topic, int partition, long offset, int deliveries, Optional<Instant> dueAt) {
    static BlockingJson of(QueuePartition partition, DeliveryRange event) {
      long nowMs = partition.cluster().clock().wallMs();
      long dueMs = partition.rules().dueMs(event);
      boolean isInFlight = event.lease() != 0 && event.dueMs() > nowMs;
      boolean isWaiting = !isInFlight && dueMs > nowMs;
      return new BlockingJson(
          partition.topic().name(),
          partition.key().partition(),
          event.first(),
          event.deliveries(),
          isWaiting ? Optional.of(Instant.ofEpochMilli(dueMs)) : Optional.empty());
    }
  }

  /** Describes a queue. Only the partitions of {@code readable} have recent failures. */
  public static FailuresJson of(ServedQueue queue, ServedQueue readable) {
    List<Failures> byPartition = queue.awaitLeaders(ServedQueue::failures);
    List<FailureJson> recent = new ArrayList<>();
    List<BlockingJson> blocking = new ArrayList<>();

    for (int i = 0; i < byPartition.size(); i++) {
      QueuePartition partition = queue.partitions().get(i);
      Failures failures = byPartition.get(i);
      if (readable.filter().test(partition)) {
        failures.recent().forEach(failure -> recent.add(FailureJson.of(partition, failure)));
      }
      failures.blocking().ifPresent(event -> blocking.add(BlockingJson.of(partition, event)));
    }
    recent.sort(Comparator.comparing(FailureJson::at).reversed());
    Set<String> reasons = new HashSet<>();
    recent.removeIf(failure -> !reasons.add(failure.reason()));
    return new FailuresJson(
        recent.stream().limit(QueueState.MAX_RECENT_FAILURES).toList(), blocking);
  }
}
