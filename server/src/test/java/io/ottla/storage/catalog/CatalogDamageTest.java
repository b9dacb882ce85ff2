package io.ottla.storage.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests recovery of the catalog file from manual edits, disk corruption and incompatible versions.
 */
@Tag("merge")
class CatalogDamageTest {
  @TempDir private Path directory;
  private Path file;
  private final CatalogFixture rows = CatalogFixture.small();

  @BeforeEach
  void setUp() {
    file = directory.resolve("catalog.db");
  }

  @Test
  void rebuildsMissingFile() throws Exception {
    projectAndVerify();
    Files.delete(file);

    projectAndVerify();

    assertThat(quarantinedFiles()).isEmpty();
  }

  @Test
  void quarantinesFileWithRandomContent() throws Exception {
    byte[] garbage = new byte[10_000];
    new Random(1).nextBytes(garbage);
    Files.write(file, garbage);

    projectAndVerify();

    assertThat(quarantinedFiles()).containsExactly("catalog.db.damaged-1");
    assertThat(directory.resolve("catalog.db.damaged-1")).hasBinaryContent(garbage);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 15, 100, 4095, 4096, 10_000, 40_000})
  void rebuildsTruncatedFile(int length) throws Exception {
    projectAndVerify();
    try (var channel = Files.newByteChannel(file, StandardOpenOption.WRITE)) {
      channel.truncate(length);
    }

    projectAndVerify();
  }

  @Test
  void bitFlipIsDetectedOrHarmless() throws Exception {
    projectAndVerify();
    byte[] intact = Files.readAllBytes(file);
    long seed = Seeds.current();
    Random random = new Random(seed);

    for (int i = 0; i < 60; i++) {
      byte[] flipped = intact.clone();
      int position = i < 30 ? random.nextInt(200) : random.nextInt(intact.length);
      flipped[position] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, flipped);
      try (Catalog catalog = Catalog.open(file)) {
        assertThat(catalog.update(rows.snapshot())).as("seed " + seed).isTrue();
      }
      assertThat(CatalogFixture.readTables(file))
          .as("seed " + seed + " byte " + position)
          .isEqualTo(rows.expected());
    }
    assertThat(quarantinedFiles()).hasSizeLessThanOrEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE partitions",
        "DROP INDEX partitions_of_leader",
        "ALTER TABLE topics ADD COLUMN mine TEXT",
        "ALTER TABLE topics RENAME COLUMN name TO title",
        "CREATE UNIQUE INDEX mine ON partitions (leader_broker_id, topic_id)",
        "CREATE TRIGGER mine BEFORE INSERT ON producers BEGIN SELECT RAISE(ABORT, 'no'); END",
        "PRAGMA user_version = 99",
        "PRAGMA user_version = -1",
        "PRAGMA user_version = 0",
        "PRAGMA application_id = 7",
        "CREATE TABLE mine (t TEXT REFERENCES topics(id)); INSERT INTO mine SELECT id FROM topics",
        "PRAGMA writable_schema = ON; UPDATE sqlite_master SET rootpage = 3 WHERE name = 'topics'"
      })
  void quarantinesFileWithIncompatibleSchema(String edit) throws Exception {
    projectAndVerify();
    SqliteClient.run(file, edit);

    try (Catalog catalog = Catalog.open(file)) {
      CatalogFixture changed =
          new CatalogFixture().broker(1, "running").topic(new UUID(8, 8), "n", 1);
      assertThat(catalog.update(changed.producer(9, "p").snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(changed.expected());

      SqliteClient.run(file, edit.contains("mine") ? "SELECT 1" : edit);
      assertThat(catalog.update(rows.snapshot())).as("edit while the catalog is open").isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
    assertThat(quarantinedFiles()).isNotEmpty().hasSizeLessThanOrEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DELETE FROM offset_commitments",
        "PRAGMA foreign_keys = ON; DELETE FROM clusters",
        "DELETE FROM topics",
        "DELETE FROM consumer_groups",
        "UPDATE topics SET name = 'mine' WHERE name = 'liked'",
        "UPDATE topics SET id = 'x', retention_policies = 'text' WHERE name = 'liked'",
        "UPDATE partitions SET leader_broker_id = 77, partition_number = partition_number + 100",
        "UPDATE consumer_groups SET group_name = 'zz', \"offset\" = 5 WHERE group_name = 'g1'",
        "UPDATE offset_commitments SET \"offset\" = -9, topic_id = 'nowhere'",
        "UPDATE offset_commitments SET consumer_group_id = consumer_group_id + 50",
        "UPDATE brokers SET port = x'00'",
        "INSERT INTO producers SELECT id + 1, cluster_id, name, created_at FROM producers",
        "CREATE TABLE notes (text TEXT); CREATE VIEW lag AS SELECT * FROM partitions",
        "VACUUM"
      })
  void revertsExternalRowEdits(String edit) throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      SqliteClient.run(file, edit);

      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
    if (!edit.startsWith("CREATE")) {
      SqliteClient.run(file, edit);
    }
    projectAndVerify();
    assertThat(quarantinedFiles()).isEmpty();
  }

  @Test
  void quarantinesDatabaseOfAnotherApplication() throws Exception {
    SqliteClient.run(file, "CREATE TABLE notes (text TEXT); INSERT INTO notes VALUES ('precious')");

    projectAndVerify();

    assertThat(SqliteClient.run(directory.resolve("catalog.db.damaged-1"), "SELECT * FROM notes"))
        .containsExactly("precious");
  }

  @Test
  void quarantinesDirectoryOrSymlinkAtCatalogPath() throws Exception {
    Files.createDirectories(file.resolve("sub"));
    projectAndVerify();
    assertThat(directory.resolve("catalog.db.damaged-1/sub")).isDirectory();

    Files.delete(file);
    Path linkTarget = Files.writeString(directory.resolve("elsewhere"), "untouched", UTF_8);
    Files.createSymbolicLink(file, linkTarget);
    projectAndVerify();
    assertThat(linkTarget).hasContent("untouched");
    assertThat(file).isRegularFile();
  }

  @Test
  void keepsOnlyNewestQuarantinedFiles() throws Exception {
    for (int i = 1; i <= 5; i++) {
      Files.writeString(file, "garbage ".repeat(200) + i, UTF_8);
      projectAndVerify();
    }

    assertThat(quarantinedFiles()).containsExactly("catalog.db.damaged-4", "catalog.db.damaged-5");
    assertThat(Files.readString(directory.resolve("catalog.db.damaged-5"))).endsWith("5");
  }

  @Test
  void rebuildsFileRemovedWhileOpen() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      Files.delete(file);
      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());

      Files.delete(directory.resolve("catalog.db-wal"));
      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());

      Files.move(file, directory.resolve("mine.db"));
      Files.writeString(file, "garbage ".repeat(1000), UTF_8);
      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }

  @Test
  void rebuildsFileOverwrittenWhileOpen() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      SqliteClient.run(file, "PRAGMA wal_checkpoint(TRUNCATE)");
      byte[] garbage = new byte[(int) Files.size(file)];
      new Random(2).nextBytes(garbage);
      try (var channel = Files.newByteChannel(file, StandardOpenOption.WRITE)) {
        channel.write(ByteBuffer.wrap(garbage));
      }

      for (int i = 0; i < 3; i++) {
        rows.producer(100 + i, "more");
        assertThat(catalog.update(rows.snapshot())).isTrue();
      }
    }
    projectAndVerify();
  }

  @Test
  void rebuiltCatalogKeepsIdsAfterReopening() throws Exception {
    Files.writeString(file, "garbage ".repeat(1000), UTF_8);
    projectAndVerify();
    Map<String, String> ids = CatalogFixture.generatedIds(file);

    projectAndVerify();

    assertThat(CatalogFixture.generatedIds(file)).isEqualTo(ids);
  }

  @Test
  void missingDirectoryThrowsIoException() {
    assertThatThrownBy(() -> Catalog.open(directory.resolve("gone/catalog.db")))
        .isInstanceOf(IOException.class);
  }

  private void projectAndVerify() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      assertThat(catalog.update(rows.snapshot())).isTrue();
    }
    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
  }

  private List<String> quarantinedFiles() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(path -> path.getFileName().toString())
          .filter(name -> name.matches("catalog\\.db\\.damaged-[0-9]+"))
          .sorted()
          .toList();
    }
  }
}
