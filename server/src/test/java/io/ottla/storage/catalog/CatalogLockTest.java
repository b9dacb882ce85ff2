package io.ottla.storage.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the catalog while another SQLite client holds a long-running transaction on the file. */
class CatalogLockTest {

  @TempDir private Path directory;
  private Path file;
  private final CatalogFixture rows = CatalogFixture.small();

  @BeforeEach
  void createCatalog() throws Exception {
    file = directory.resolve("catalog.db");
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
    }
  }

  @Test
  void externalReaderDoesNotBlockUpdates() throws Exception {
    try (Catalog catalog = Catalog.open(file);
        AutoCloseable reader =
            SqliteClient.holdTransaction(file, "BEGIN; SELECT count(*) FROM topics")) {
      assertThat(reader).isNotNull();
      rows.producer(2, "web-2");
      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }

  @Test
  void externalWriterDefersUpdatesUntilItReleasesLock() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      try (AutoCloseable writer =
          SqliteClient.holdTransaction(file, "BEGIN IMMEDIATE; DELETE FROM producers")) {
        assertThat(writer).isNotNull();
        assertThat(catalog.update(rows.snapshot())).as("nothing to write").isTrue();
        rows.producer(2, "web-2");

        assertThat(catalog.update(rows.snapshot())).isFalse();
      }

      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BEGIN IMMEDIATE; DELETE FROM topics",
        "BEGIN EXCLUSIVE",
        "PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; DELETE FROM topics"
      })
  void opensLockedFileOnceLockIsReleased(String lockSql) throws Exception {
    rows.producer(2, "web-2");
    Catalog catalog;
    try (AutoCloseable holder = SqliteClient.holdTransaction(file, lockSql)) {
      assertThat(holder).isNotNull();

      catalog = Catalog.open(file);
      assertThat(catalog.update(rows.snapshot())).isFalse();
    }
    try (catalog) {
      assertThat(catalog.update(rows.snapshot())).isTrue();
    }

    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    try (var files = Files.list(directory)) {
      assertThat(files).as("no file was quarantined").hasSize(1);
    }
  }

  @Test
  void overwritesChangesCommittedByExternalWriter() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
      AutoCloseable writer =
          SqliteClient.holdTransaction(file, "BEGIN IMMEDIATE; DELETE FROM producers");
      rows.producer(2, "web-2");
      assertThat(catalog.update(rows.snapshot())).isFalse();
      writer.close();
      SqliteClient.run(file, "DELETE FROM producers; DELETE FROM consumers");

      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }

  @Test
  void walSizeIsBoundedDespiteLongRunningReader() throws Exception {
    long limitBytes = 300_000;
    Path wal = directory.resolve("catalog.db-wal");
    try (Catalog catalog = Catalog.open(file, Schema.current(), limitBytes)) {
      catalog.update(rows.snapshot());
      try (AutoCloseable reader =
          SqliteClient.holdTransaction(file, "BEGIN; SELECT count(*) FROM topics")) {
        assertThat(reader).isNotNull();
        boolean projected = true;
        for (int topic = 0; projected && topic < 200; topic++) {
          rows.topic(new UUID(6, topic), "t" + topic, 20);
          projected = catalog.update(rows.snapshot());
        }
        assertThat(projected).isFalse();
        assertThat(Files.size(wal)).isLessThan(2 * limitBytes);
      }

      assertThat(catalog.update(rows.snapshot())).isTrue();
      assertThat(Files.size(wal)).isLessThan(2 * limitBytes);
      assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    }
  }
}
