package io.ottla.cli.topic;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.Retention;
import io.ottla.cli.terminal.Sizes;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.PartitionDescription;
import io.ottla.client.admin.PartitionDescription.Replica;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.admin.TopicTotals;
import io.ottla.client.wire.Fields;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prints topics as tables. */
final class TopicTables {
  private TopicTables() {}

  static Table topics(List<TopicDescription> topics) {
    Table table =
        new Table(
            "TOPIC", "CLUSTER", "PARTITIONS", "EVENTS", "RETENTION", "CLEANUP", "COMPRESSION");
    for (TopicDescription topic : topics) {
      table.addRow(
          topic.name(),
          topic.cluster(),
          topic.partitions(),
          countEvents(topic),
          Retention.format(topic.retentionMs(), topic.retentionBytes()),
          topic.cleanupPolicy(),
          topic.compression());
    }
    return table;
  }

  /** Like {@link #topics}, with the size of one replica, and the lag of the slowest group. */
  static Table withTotals(
      List<TopicDescription> topics, List<TopicTotals> totals, List<Fields> undescribed) {
    Map<String, TopicTotals> byId = new HashMap<>();
    totals.forEach(total -> byId.put(total.topicId(), total));
    Table table =
        new Table(
            "TOPIC",
            "CLUSTER",
            "PARTITIONS",
            "EVENTS",
            "SIZE",
            "GROUP LAG",
            "RETENTION",
            "CLEANUP",
            "COMPRESSION");
    for (TopicDescription topic : topics) {
      Optional<TopicTotals> total = Optional.ofNullable(byId.get(topic.topicId()));
      table.addRow(
          topic.name(),
          topic.cluster(),
          topic.partitions(),
          countEvents(topic),
          total.map(TopicTables::sizeWithIds).map(Sizes::format).orElse(null),
          total.map(TopicTotals::lag).orElse(null),
          Retention.format(topic.retentionMs(), topic.retentionBytes()),
          topic.cleanupPolicy(),
          topic.compression());
    }
    for (Fields topic : undescribed) {
      table.addRow(
          topic.text("name"), topic.text("cluster"), null, null, null, null, null, null, null);
    }
    return table;
  }

  private static @Nullable Long sizeWithIds(TopicTotals totals) {
    Long sizeBytes = totals.sizeBytes();
    return sizeBytes == null ? null : sizeBytes + Objects.requireNonNullElse(totals.idBytes(), 0L);
  }

  /** Returns null if the offsets of a partition are unknown. */
  private static @Nullable Long countEvents(TopicDescription topic) {
    return topic.partitionDetails().stream().allMatch(TopicTables::hasOffsets)
        ? topic.partitionDetails().stream().mapToLong(p -> p.endOffset() - p.startOffset()).sum()
        : null;
  }

  /** The server reports zeros for a partition of which it has reached no replica. */
  private static boolean hasOffsets(PartitionDescription partition) {
    return partition.leader() != null
        || !partition.replicaDetails().isEmpty()
        || partition.endOffset() > 0;
  }

  /** Prints a topic, and why it exceeds its size limit if it does. */
  static void printWithNote(Console console, TopicDescription topic) {
    topics(List.of(topic)).print(console);
    String note = topic.retentionNote();
    if (note != null) {
      console.printLine(note);
    }
  }

  /** Formats a deduplication window. It is rounded down, so that no more is shown than holds. */
  private static String formatWindow(long windowMs) {
    Duration window = Duration.ofMillis(windowMs);
    if (window.toDays() >= 2) {
      return window.toDays() + " d";
    }
    if (window.toHours() >= 2) {
      return window.toHours() + " h";
    }
    return window.toMinutes() >= 2 ? window.toMinutes() + " min" : window.toSeconds() + " s";
  }

  static void printDetails(Console console, TopicDescription topic) {
    printWithNote(console, topic);
    new Table("SEGMENT BYTES", "MAX RECORD BYTES", "TIMESTAMPS", "CREATED")
        .addRow(
            topic.segmentBytes(), topic.maxRecordBytes(), topic.timestampType(), topic.createdAt())
        .printSection(console);
    Long idWindowMs = topic.idWindowMs();
    long idBytes =
        topic.partitionDetails().stream()
            .mapToLong(
                partition -> Objects.requireNonNullElse(largest(partition, Replica::idBytes), 0L))
            .sum();
    new Table("ID WINDOW", "MIN ID WINDOW", "ID BYTES")
        .addRow(
            idWindowMs == null ? null : formatWindow(idWindowMs),
            formatWindow(topic.minIdWindowMs()),
            idBytes)
        .printSection(console);
    Table settings = new Table("KAFKA SETTING", "VALUE");
    if (topic.replicationFactor() != null) {
      settings.addRow("replication factor", topic.replicationFactor());
    }
    topic.configs().forEach((name, value) -> settings.addRow(name, value));
    settings.printSection(console);
    Table queues = new Table("QUEUE");
    topic.queues().forEach(queue -> queues.addRow(queue));
    queues.printSection(console);
    printPartitions(topic.partitionDetails(), console);
    Table unavailable = new Table("PARTITION", "UNAVAILABLE FROM", "TO");
    for (PartitionDescription partition : topic.partitionDetails()) {
      partition
          .unavailable()
          .forEach(range ->
              unavailable.addRow(partition.partition(), range.firstOffset(), range.lastOffset()));
    }
    unavailable.printSection(console);
  }

  /** Shows offloaded bytes only for a topic that has any. */
  private static void printPartitions(List<PartitionDescription> partitions, Console console) {
    boolean isTiered =
        partitions.stream()
            .flatMap(partition -> partition.replicaDetails().stream())
            .anyMatch(replica -> replica.remoteBytes() > 0);
    String[] header = {"PARTITION", "LEADER", "REPLICAS", "START", "END", "BYTES", "OFFLOADED"};
    int columns = isTiered ? header.length : header.length - 1;
    Table table = new Table(Arrays.copyOf(header, columns));
    for (PartitionDescription partition : partitions) {
      @Nullable Object[] row = {
        partition.partition(),
        partition.leader(),
        partition.replicas().stream().map(String::valueOf).collect(Collectors.joining(",")),
        hasOffsets(partition) ? partition.startOffset() : null,
        hasOffsets(partition) ? partition.endOffset() : null,
        largest(partition, Replica::sizeBytes),
        largest(partition, Replica::remoteBytes)
      };
      table.addRow(Arrays.copyOf(row, columns));
    }
    table.printSection(console);
  }

  /** Returns the largest size among the replicas, or null if their details are unavailable. */
  private static @Nullable Long largest(
      PartitionDescription partition, Function<Replica, Long> size) {
    return partition.replicaDetails().stream().map(size).max(Long::compare).orElse(null);
  }
}
