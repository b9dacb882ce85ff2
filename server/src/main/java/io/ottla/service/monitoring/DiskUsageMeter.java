package io.ottla.service.monitoring;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.service.monitoring.DiskUsage.TopicUsage;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Measures one data directory; see {@code docs/internals/disk.md} for its layout. The partitions of
 * a running broker are measured in memory, because they can have very many files. Files that belong
 * to no served cluster are not counted. Not thread-safe.
 */
final class DiskUsageMeter {
  /** The prefixes of the directories that hold data outside of any cluster. */
  private static final List<String> SHARED_PREFIXES =
      List.of(".nodes", ".restore", ".segment-cache");

  private final Disk disk;
  private final List<TopicUsage> topics = new ArrayList<>();
  private long eventBytes;
  private long journalBytes;
  private long checkpointBytes;
  private long otherBytes;

  private DiskUsageMeter(Disk disk) {
    this.disk = disk;
  }

  /** Blocks for the disk. Files that are deleted meanwhile count as empty. */
  static DiskUsage measure(Deployment deployment, int node, Path dataDirectory) throws IOException {
    var meter = new DiskUsageMeter(deployment.disk());
    Path realPath = dataDirectory.toRealPath(); // as in the brokers' directories
    for (Cluster cluster : deployment.onlineClusters()) {
      meter.addCluster(cluster, realPath.resolve(cluster.identity().logDirectory()));
    }
    for (Path entry : meter.disk.list(dataDirectory)) {
      if (SHARED_PREFIXES.stream().anyMatch(nameOf(entry)::startsWith)) {
        meter.otherBytes += meter.treeBytes(entry);
      }
    }
    DiskSpace space = meter.disk.space(dataDirectory);
    return new DiskUsage(
        node,
        dataDirectory.toString(),
        space.totalBytes(),
        space.usableBytes(),
        deployment.diskReserve().reserveBytes(space),
        meter.eventBytes,
        meter.journalBytes,
        meter.checkpointBytes,
        meter.otherBytes,
        meter.topics.stream()
            .sorted(Comparator.comparingLong(TopicUsage::sizeBytes).reversed())
            .limit(DiskUsage.MAX_TOPICS)
            .toList());
  }

  private void addCluster(Cluster cluster, Path directory) throws IOException {
    Map<UUID, Long> bytesByTopic = new HashMap<>();
    for (Path entry : disk.list(directory)) {
      Optional<Broker> broker =
          cluster.locator().localBrokers().stream()
              .filter(candidate -> candidate.directory().equals(entry))
              .findAny();
      if (broker.isPresent()) {
        addBroker(broker.get(), bytesByTopic);
      } else {
        otherBytes += treeBytes(entry);
      }
    }
    for (Topic topic : cluster.view().topics()) {
      long sizeBytes = bytesByTopic.getOrDefault(topic.id(), 0L);
      if (sizeBytes > 0) {
        boolean canDelete =
            !topic.internal() && topic.config().cleanupPolicy() != CleanupPolicy.COMPACT;
        topics.add(new TopicUsage(cluster.name(), topic.name(), sizeBytes, canDelete));
      }
    }
  }

  private void addBroker(Broker broker, Map<UUID, Long> bytesByTopic) throws IOException {
    for (Path entry : disk.list(broker.directory())) {
      switch (nameOf(entry)) {
        case "raft" -> journalBytes += treeBytes(entry);
        case "checkpoints" -> checkpointBytes += treeBytes(entry);
        case "topics" ->
            eventBytes +=
                broker.state() == BrokerState.RUNNING
                    ? addTopics(broker, bytesByTopic)
                    : treeBytes(entry);
        default -> otherBytes += treeBytes(entry);
      }
    }
  }

  /** Adds the broker's part of each topic, and returns the sum. */
  private static long addTopics(Broker broker, Map<UUID, Long> bytesByTopic) {
    Map<UUID, Long> own = broker.bytesByTopic();
    own.forEach((topicId, sizeBytes) -> bytesByTopic.merge(topicId, sizeBytes, Long::sum));
    return own.values().stream().mapToLong(Long::longValue).sum();
  }

  private long treeBytes(Path path) throws IOException {
    try {
      if (!disk.isDirectory(path)) {
        return disk.sizeBytes(path);
      }
      long totalBytes = 0;
      for (Path child : disk.list(path)) {
        totalBytes += treeBytes(child);
      }
      return totalBytes;
    } catch (NoSuchFileException deleted) {
      return 0;
    }
  }

  private static String nameOf(Path path) {
    return String.valueOf(path.getFileName());
  }
}
