package io.ottla.cluster.maintenance.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.content.filter.Filter;
import io.ottla.state.metadata.Queue;
import io.ottla.state.queue.ErrorRun;
import io.ottla.state.queue.Scan;
import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that a queue's filter fails, at most once an hour for each filter. Thread-safe. */
final class FilterErrorLog {
  private static final Logger LOG = LoggerFactory.getLogger(FilterErrorLog.class);
  private static final int MAX_FILTERS = 10_000;

  private final ServingCluster cluster;
  private final Cache<QueueFilter, Boolean> logged =
      Caffeine.newBuilder()
          .expireAfterWrite(Duration.ofHours(1))
          .maximumSize(MAX_FILTERS)
          .executor(Runnable::run)
          .build();

  private record QueueFilter(UUID queueId, String filter) {}

  FilterErrorLog(ServingCluster cluster) {
    this.cluster = cluster;
  }

  /** Logs the errors that a scan has found. */
  void log(String topic, int partition, Scan scan) {
    for (Scan.QueueMatches found : scan.queues()) {
      if (!found.errors().isEmpty()) {
        cluster
            .view()
            .queueOfSource(found.sourceId())
            .ifPresent(queue -> log(queue, topic, partition, found.errors().getLast()));
      }
    }
  }

  private void log(Queue queue, String topic, int partition, ErrorRun errors) {
    String filter = queue.settings().filter().orElse(null);
    if (filter != null
        && logged.asMap().putIfAbsent(new QueueFilter(queue.id(), filter), true) == null) {
      LOG.warn(
          "a queue skips events on which its filter fails: cluster={} queue={} topic={}"
              + " partition={} offset={} reason={}",
          cluster.name(),
          queue.name(),
          topic,
          partition,
          errors.lastOffset(),
          Filter.restore(filter).describeError(errors.cause()));
    }
  }
}
