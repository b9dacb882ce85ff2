package io.ottla.storage.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CatalogTest {
  private static final UUID LIKED_TOPIC_ID = new UUID(1, 1);

  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void setUp() {
    file = directory.resolve("catalog.db");
  }

  @Test
  void projectsSnapshotIntoEveryTable() throws Exception {
    CatalogFixture rows = CatalogFixture.small();

    try (Catalog catalog = Catalog.open(file)) {
      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    assertThat(SqliteClient.run(file, "PRAGMA journal_mode")).containsExactly("wal");
  }

  @Test
  void tablesHaveRequiredColumns() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(CatalogFixture.small().snapshot());
    }

    assertThat(SqliteClient.run(file, "SELECT id, host, port, created_at FROM brokers")).hasSize(3);
    assertThat(SqliteClient.run(file, "SELECT id, name FROM topics")).hasSize(2);
    assertThat(
            SqliteClient.run(
                file,
                "SELECT id, topic_id, partition_number, leader_broker_id, replicas, created_at FROM"
                    + " partitions"))
        .hasSize(4);
    assertThat(
            SqliteClient.run(
                file,
                "SELECT id, group_name, member_id, topic_id, partition_number, offset, created_at"
                    + " FROM consumer_groups"))
        .hasSize(3);
    assertThat(
            SqliteClient.run(
                file,
                "SELECT id, consumer_group_id, topic_id, partition_number, offset, created_at"
                    + " FROM offset_commitments"))
        .hasSize(2);
    assertThat(SqliteClient.run(file, "SELECT id, name FROM producers")).containsExactly("1|web-1");
    assertThat(
            SqliteClient.run(
                file,
                "SELECT b.id, count(*) FROM partitions p, json_each(p.replicas) r JOIN brokers b"
                    + " ON b.id = r.value GROUP BY b.id"))
        .containsExactly("1|4", "2|4", "3|4");
  }

  @Test
  void deletesCascadeToChildRows() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(CatalogFixture.small().snapshot());
    }

    SqliteClient.run(file, "PRAGMA foreign_keys = ON; DELETE FROM topics WHERE name = 'liked'");
    assertThat(SqliteClient.run(file, "SELECT count(*) FROM partitions")).containsExactly("1");
    assertThat(SqliteClient.run(file, "SELECT count(*) FROM offset_commitments"))
        .containsExactly("0");
    SqliteClient.run(file, "PRAGMA foreign_keys = ON; DELETE FROM clusters");
    for (Table<?, ?> table : Tables.ALL) {
      assertThat(SqliteClient.run(file, "SELECT count(*) FROM " + table.name()))
          .as(table.name())
          .containsExactly("0");
    }
  }

  @Test
  void rowIdsAreStableAcrossUpdatesAndReopening() throws Exception {
    CatalogFixture rows = CatalogFixture.small();
    Map<String, String> idsBefore;
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      idsBefore = CatalogFixture.generatedIds(file);

      rows.partitions.replaceAll(row ->
          new PartitionRow(
              row.topicId(),
              row.partitionNumber(),
              OptionalInt.of(2),
              row.replicas(),
              row.createdAtMs()));
      rows.commits.replaceAll(row ->
          new OffsetCommitmentRow(
              row.groupName(),
              row.topicId(),
              row.partitionNumber(),
              99,
              "note",
              CatalogFixture.CREATED_AT_MS));
      rows.topic(new UUID(0, 0), "earlier in every order", 2);
      catalog.update(rows.snapshot());
      assertThat(CatalogFixture.generatedIds(file))
          .containsAllEntriesOf(idsBefore)
          .hasSize(idsBefore.size() + 2);
    }
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
    }

    assertThat(CatalogFixture.generatedIds(file)).containsAllEntriesOf(idsBefore);
    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
  }

  @Test
  void recreatedTopicReplacesRowWithSameName() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(CatalogFixture.small().snapshot());
      CatalogFixture recreated =
          new CatalogFixture().broker(1, "running").topic(new UUID(9, 9), "liked", 1);
      assertThat(catalog.update(recreated.snapshot())).isTrue();

      assertThat(CatalogFixture.readTables(file)).isEqualTo(recreated.expected());
    }
  }

  @Test
  void unchangedSnapshotCausesNoWrite() throws Exception {
    try (Catalog catalog = Catalog.open(file);
        Connection observer = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      catalog.update(CatalogFixture.small().snapshot());
      long versionBefore = dataVersion(observer);
      catalog.update(CatalogFixture.small().snapshot());
      assertThat(dataVersion(observer)).isEqualTo(versionBefore);

      catalog.update(CatalogFixture.small().producer(2, "web-2").snapshot());
      assertThat(dataVersion(observer)).isNotEqualTo(versionBefore);
    }
  }

  @Test
  void writesOnlyChangedRowsOfTenThousandPartitions() throws Exception {
    CatalogFixture rows =
        new CatalogFixture().broker(1, "running").broker(2, "running").broker(3, "running");
    for (int topic = 0; topic < 100; topic++) {
      rows.topic(new UUID(5, topic), "t" + topic, 100);
    }
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 10; i++) {
          PartitionRow row = rows.partitions.get(i * 997 + round);
          int leader = 1 + row.leaderBrokerId().getAsInt() % 3;
          rows.partitions.set(
              i * 997 + round,
              new PartitionRow(
                  row.topicId(),
                  row.partitionNumber(),
                  OptionalInt.of(leader),
                  row.replicas(),
                  CatalogFixture.CREATED_AT_MS));
        }
        CatalogSnapshot snapshot = rows.snapshot();
        long walBytesBefore = Files.size(directory.resolve("catalog.db-wal"));
        catalog.update(snapshot);
        assertThat(Files.size(directory.resolve("catalog.db-wal")) - walBytesBefore)
            .as("WAL bytes written for ten changed rows")
            .isLessThan(200_000);
      }

      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }

  @Test
  void sanitizesDuplicateRowsAndDanglingReferences() throws Exception {
    CatalogFixture rows = CatalogFixture.small();
    List<String> clusterRows = new CatalogFixture().expected();
    rows.partition(new UUID(7, 7), 0, 1)
        .partition(LIKED_TOPIC_ID, 3, 9)
        .group("g2", "x", new UUID(7, 7), 0, 1)
        .commit("g2", new UUID(7, 7), 0, 1)
        .commit("g3", LIKED_TOPIC_ID, 2, 5);
    rows.topics.add(rows.topics.getFirst());
    rows.brokers.add(
        new BrokerRow(
            4,
            new UUID(7, 7),
            "127.0.0.1",
            1,
            "running",
            "c1/broker-4",
            CatalogFixture.CREATED_AT_MS));

    try (Catalog catalog = Catalog.open(file)) {
      assertThat(catalog.update(rows.snapshot())).isTrue();
    }

    CatalogFixture sanitized = CatalogFixture.small().partition(LIKED_TOPIC_ID, 3, 0);
    sanitized.group("g3", null, LIKED_TOPIC_ID, 2, 5).commit("g3", LIKED_TOPIC_ID, 2, 5);
    assertThat(CatalogFixture.readTables(file))
        .isEqualTo(sanitized.expected())
        .containsAll(clusterRows);
  }

  @Test
  void closedCatalogIgnoresSnapshots() throws Exception {
    Catalog catalog = Catalog.open(file);
    catalog.update(CatalogFixture.small().snapshot());
    catalog.close();
    catalog.close();
    Files.delete(file);

    assertThat(catalog.update(CatalogFixture.small().snapshot())).isFalse();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void filesAreAccessibleOnlyToOwner() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(CatalogFixture.small().snapshot());

      for (String name : List.of("catalog.db", "catalog.db-wal", "catalog.db-shm")) {
        assertThat(
                PosixFilePermissions.toString(
                    Files.getPosixFilePermissions(directory.resolve(name))))
            .as(name)
            .isEqualTo("rw-------");
      }
    }
  }

  @Test
  void supportsSpecialCharactersInPath() throws Exception {
    Path specialDirectory = Files.createDirectory(directory.resolve("a b?c=1&ü%41#x;'"));

    try (Catalog catalog = Catalog.open(specialDirectory.resolve("catalog.db"))) {
      catalog.update(CatalogFixture.small().snapshot());
    }

    assertThat(CatalogFixture.readTables(specialDirectory.resolve("catalog.db")))
        .isEqualTo(CatalogFixture.small().expected());
    try (var files = Files.list(specialDirectory)) {
      assertThat(files).hasSize(1);
    }
    try (var files = Files.list(directory)) {
      assertThat(files).containsExactly(specialDirectory);
    }
  }

  private static long dataVersion(Connection connection) throws Exception {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("PRAGMA data_version")) {
      return result.getLong(1);
    }
  }
}
