package io.ottla.storage.catalog;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Builds catalog snapshots for tests and computes the expected table contents independently of
 * {@link Catalog}.
 */
final class CatalogFixture {
  static final UUID CLUSTER_ID = new UUID(0xC, 1);
  static final long CREATED_AT_MS = Instant.parse("2026-01-02T03:04:05.678Z").toEpochMilli();
  static final String CREATED_AT_TEXT = "2026-01-02T03:04:05.678Z";

  private static final String SELECT_ALL_TABLES =
      """
      SELECT id, name, num_brokers, replication_factor, log_directory, partitions, retention_policies, created_at
        FROM clusters ORDER BY id;
      SELECT id, cluster_id, host, port, state, directory, created_at FROM brokers ORDER BY id;
      SELECT id, cluster_id, name, internal, partitions, retention_policies, retention_bytes, segment_bytes,
        compression, cleanup_policy, max_record_bytes, created_at FROM topics ORDER BY id;
      SELECT topic_id, partition_number, leader_broker_id, replicas, created_at
        FROM partitions ORDER BY topic_id, partition_number;
      SELECT id, cluster_id, name, created_at FROM producers ORDER BY id;
      SELECT id, cluster_id, group_name, created_at FROM consumers ORDER BY id;
      SELECT group_name, member_id, topic_id, partition_number, "offset", created_at
        FROM consumer_groups ORDER BY group_name, topic_id, partition_number;
      SELECT g.group_name, c.topic_id, c.partition_number, c."offset", c.metadata, c.created_at
        FROM offset_commitments c LEFT JOIN consumer_groups g ON g.id = c.consumer_group_id
        AND g.topic_id = c.topic_id AND g.partition_number = c.partition_number
        ORDER BY g.group_name, c.topic_id, c.partition_number;
      """;

  final List<BrokerRow> brokers = new ArrayList<>();
  final List<TopicRow> topics = new ArrayList<>();
  final List<PartitionRow> partitions = new ArrayList<>();
  final List<ProducerRow> producers = new ArrayList<>();
  final List<ConsumerRow> consumers = new ArrayList<>();
  final List<ConsumerGroupRow> groups = new ArrayList<>();
  final List<OffsetCommitmentRow> commits = new ArrayList<>();

  static ClusterRow cluster() {
    return new ClusterRow(CLUSTER_ID, "c1", 3, 3, "c1", 3, 168, CREATED_AT_MS);
  }

  CatalogFixture broker(int id, String state) {
    brokers.add(
        new BrokerRow(id, CLUSTER_ID, "127.0.0.1", 8080, state, "c1/broker-" + id, CREATED_AT_MS));
    return this;
  }

  CatalogFixture topic(UUID id, String name, int partitionCount) {
    topics.add(
        new TopicRow(
            id,
            CLUSTER_ID,
            name,
            false,
            partitionCount,
            0.5,
            -1,
            4096,
            "lz4",
            "delete",
            1000,
            CREATED_AT_MS));
    for (int p = 0; p < partitionCount; p++) {
      partition(id, p, 1 + p % 3);
    }
    return this;
  }

  /** Adds a partition; a {@code leader} of 0 means that it has no leader. */
  CatalogFixture partition(UUID topicId, int partition, int leader) {
    OptionalInt broker = leader == 0 ? OptionalInt.empty() : OptionalInt.of(leader);
    partitions.add(new PartitionRow(topicId, partition, broker, List.of(1, 2, 3), CREATED_AT_MS));
    return this;
  }

  CatalogFixture producer(long id, String name) {
    producers.add(new ProducerRow(id, CLUSTER_ID, name, CREATED_AT_MS));
    return this;
  }

  CatalogFixture consumer(long id, String group) {
    consumers.add(new ConsumerRow(id, CLUSTER_ID, group, CREATED_AT_MS));
    return this;
  }

  /** Adds a consumer group row; a null member or a negative offset is stored as SQL NULL. */
  CatalogFixture group(String group, String member, UUID topicId, int partition, long offset) {
    groups.add(
        new ConsumerGroupRow(
            group,
            Optional.ofNullable(member),
            topicId,
            partition,
            offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset),
            CREATED_AT_MS));
    return this;
  }

  CatalogFixture commit(String group, UUID topicId, int partition, long offset) {
    commits.add(new OffsetCommitmentRow(group, topicId, partition, offset, "note", CREATED_AT_MS));
    return this;
  }

  /** Returns a small cluster with at least one row in every table. */
  static CatalogFixture small() {
    UUID likedTopicId = new UUID(1, 1);
    return new CatalogFixture()
        .broker(1, "running")
        .broker(2, "running")
        .broker(3, "stopped")
        .topic(likedTopicId, "liked", 3)
        .topic(new UUID(1, 2), "shared", 1)
        .producer(1, "web-1")
        .consumer(1, "consumer-1")
        .consumer(2, "g1")
        .group("g1", "2", likedTopicId, 0, 17)
        .group("g1", null, likedTopicId, 1, -1)
        .group("consumer-1", "1", likedTopicId, 0, 3)
        .commit("g1", likedTopicId, 0, 17)
        .commit("consumer-1", likedTopicId, 0, 3);
  }

  CatalogSnapshot snapshot() {
    return new CatalogSnapshot(
        List.of(cluster()), brokers, topics, partitions, producers, consumers, groups, commits);
  }

  /**
   * Returns the lines that {@link #readTables} must return once this snapshot has been projected.
   */
  List<String> expected() {
    List<String> lines = new ArrayList<>();
    lines.add(CLUSTER_ID + "|c1|3|3|c1|3|168.0|" + CREATED_AT_TEXT);
    lines.addAll(
        sortedLines(
            brokers,
            BrokerRow::id,
            row ->
                joinColumns(
                    row.id(),
                    CLUSTER_ID,
                    "127.0.0.1",
                    8080,
                    row.state(),
                    row.directory(),
                    CREATED_AT_TEXT)));
    lines.addAll(
        sortedLines(
            topics,
            row -> row.id().toString(),
            row ->
                joinColumns(row.id(), CLUSTER_ID, row.name(), 0, row.partitions(), 0.5, -1, 4096)
                    + "|lz4|delete|1000|"
                    + CREATED_AT_TEXT));
    lines.addAll(
        sortedLines(
            partitions,
            row -> String.format("%s %09d", row.topicId(), row.partitionNumber()),
            row ->
                joinColumns(
                    row.topicId(),
                    row.partitionNumber(),
                    row.leaderBrokerId().isPresent() ? row.leaderBrokerId().getAsInt() : "",
                    "[1,2,3]",
                    CREATED_AT_TEXT)));
    lines.addAll(
        sortedLines(
            producers,
            ProducerRow::id,
            row -> joinColumns(row.id(), CLUSTER_ID, row.name(), CREATED_AT_TEXT)));
    addExpectedConsumerGroupLines(lines);
    return lines;
  }

  private void addExpectedConsumerGroupLines(List<String> lines) {
    lines.addAll(
        sortedLines(
            consumers,
            ConsumerRow::id,
            row -> joinColumns(row.id(), CLUSTER_ID, row.groupName(), CREATED_AT_TEXT)));
    lines.addAll(
        sortedLines(
            groups,
            row ->
                String.format("%s %s %09d", row.groupName(), row.topicId(), row.partitionNumber()),
            row ->
                joinColumns(
                    row.groupName(),
                    row.memberId().orElse(""),
                    row.topicId(),
                    row.partitionNumber(),
                    row.offset().isPresent() ? row.offset().getAsLong() : "",
                    CREATED_AT_TEXT)));
    lines.addAll(
        sortedLines(
            commits,
            row ->
                String.format("%s %s %09d", row.groupName(), row.topicId(), row.partitionNumber()),
            row ->
                joinColumns(
                    row.groupName(),
                    row.topicId(),
                    row.partitionNumber(),
                    row.offset(),
                    "note",
                    CREATED_AT_TEXT)));
  }

  /**
   * Returns the rows of all tables, preceded by any errors from SQLite's integrity and foreign key
   * checks.
   */
  static List<String> readTables(Path file) throws Exception {
    List<String> lines =
        SqliteClient.run(
            file, "PRAGMA integrity_check; PRAGMA foreign_key_check; " + SELECT_ALL_TABLES);
    return lines.getFirst().equals("ok") ? lines.subList(1, lines.size()) : lines;
  }

  /** Returns the row ids that SQLite generated, indexed by each row's table and natural key. */
  static Map<String, String> generatedIds(Path file) throws Exception {
    Map<String, String> ids = new HashMap<>();
    List<String> lines =
        SqliteClient.run(
            file,
            "SELECT 'p ' || topic_id || ' ' || partition_number, id FROM partitions;SELECT 'g ' ||"
                + " group_name || ' ' || topic_id || ' ' || partition_number, id FROM"
                + " consumer_groups;SELECT 'c ' || group_name || ' ' || g.topic_id || ' ' ||"
                + " g.partition_number, c.id FROM offset_commitments c JOIN consumer_groups g ON"
                + " g.id = consumer_group_id;");
    for (String line : lines) {
      int separatorIndex = line.lastIndexOf('|');
      ids.put(line.substring(0, separatorIndex), line.substring(separatorIndex + 1));
    }
    return ids;
  }

  private static <R, K extends Comparable<K>> List<String> sortedLines(
      List<R> rows, Function<R, K> sortKey, Function<R, String> formatter) {
    return rows.stream().sorted(Comparator.comparing(sortKey)).map(formatter).toList();
  }

  private static String joinColumns(Object... values) {
    return String.join("|", Stream.of(values).map(String::valueOf).toList());
  }
}
