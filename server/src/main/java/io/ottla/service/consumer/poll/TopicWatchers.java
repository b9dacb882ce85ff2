package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.reader.BatchReader;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs a {@link TopicWatcher} for each topic in which filtered readers are waiting. Thread-safe.
 */
public final class TopicWatchers {
  private final TopicResolver resolver;
  private final BatchReader batchReader;
  private final Map<WatchedTopic, TopicWatcher> watchers = new ConcurrentHashMap<>();

  private record WatchedTopic(UUID clusterId, UUID id, int partitions) {}

  public TopicWatchers(TopicResolver resolver, BatchReader batchReader) {
    this.resolver = resolver;
    this.batchReader = batchReader;
  }

  /**
   * Subscribes a reader that has reached the end of the topic. The caller must close the result.
   *
   * @param offsets the reader's position in each partition, at which a new watcher starts
   */
  TopicWatcher.Subscriber subscribe(ReadableTopic source, long[] offsets, Waiter waiter) {
    var key = new WatchedTopic(source.cluster().id(), source.topic().id(), offsets.length);
    while (true) {
      TopicWatcher watcher =
          watchers.computeIfAbsent(
              key,
              _ ->
                  new TopicWatcher(
                      resolver, source.cluster(), source.topic(), offsets, batchReader));
      Optional<TopicWatcher.Subscriber> subscriber = watcher.subscribe(source.filter(), waiter);
      if (subscriber.isPresent()) {
        watcher.ensureStarted(() -> watchers.remove(key, watcher));
        return subscriber.get();
      }
      watchers.remove(key, watcher);
    }
  }
}
