package io.ottla.storage.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaTest {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  @TempDir private Path directory;
  private Path file;
  private final CatalogFixture rows = CatalogFixture.small();

  @BeforeEach
  void setUp() {
    file = directory.resolve("catalog.db");
  }

  @Test
  void migratesEveryReleasedVersionToCurrent() throws Exception {
    List<String> migrations = Schema.loadMigrations();
    assertThat(migrations).isNotEmpty();
    for (int version = 1; version <= migrations.size(); version++) {
      Path oldFile = directory.resolve("version-" + version + ".db");
      try (Catalog catalog =
          Catalog.open(oldFile, new Schema(migrations.subList(0, version)), NO_LIMIT)) {
        catalog.update(rows.snapshot());
      }
      assertThat(SqliteClient.run(oldFile, "PRAGMA user_version")).containsExactly("" + version);
      Map<String, String> ids = CatalogFixture.generatedIds(oldFile);

      try (Catalog catalog = Catalog.open(oldFile)) {
        assertThat(CatalogFixture.readTables(oldFile))
            .as("rows after migration, before any projection")
            .isEqualTo(rows.expected());
        catalog.update(rows.snapshot());
      }

      assertThat(SqliteClient.run(oldFile, "PRAGMA user_version"))
          .containsExactly("" + migrations.size());
      assertThat(CatalogFixture.readTables(oldFile)).isEqualTo(rows.expected());
      assertThat(CatalogFixture.generatedIds(oldFile)).isEqualTo(ids);
      assertThat(directory.resolve("version-" + version + ".db.damaged-1")).doesNotExist();
    }
  }

  @Test
  void newSchemaMatchesGoldenFile() throws Exception {
    Catalog.open(file).close();

    Golden golden = Golden.named("catalog");
    for (String query :
        List.of(
            "PRAGMA application_id",
            "PRAGMA user_version",
            "SELECT sql FROM sqlite_master WHERE sql NOT NULL ORDER BY name")) {
      golden.add(query, String.join("\n", SqliteClient.run(file, query)));
    }
    golden.verify();
  }

  @Test
  void migrationPreservesRows() throws Exception {
    List<String> migrations = new ArrayList<>(Schema.loadMigrations());
    migrations.add("ALTER TABLE producers ADD COLUMN note TEXT NOT NULL DEFAULT 'none';");
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
    }
    Map<String, String> ids = CatalogFixture.generatedIds(file);

    try (Catalog catalog = Catalog.open(file, new Schema(migrations), NO_LIMIT)) {
      rows.producer(2, "web-2");
      catalog.update(rows.snapshot());
    }

    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    assertThat(CatalogFixture.generatedIds(file)).isEqualTo(ids);
    assertThat(SqliteClient.run(file, "SELECT name, note FROM producers ORDER BY id"))
        .containsExactly("web-1|none", "web-2|none");
  }

  @Test
  void fileWithNewerSchemaIsQuarantinedAndRebuilt() throws Exception {
    List<String> migrations = new ArrayList<>(Schema.loadMigrations());
    migrations.add("CREATE TABLE later (id INTEGER PRIMARY KEY);");
    try (Catalog catalog = Catalog.open(file, new Schema(migrations), NO_LIMIT)) {
      catalog.update(rows.snapshot());
    }

    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
    }

    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    assertThat(Files.exists(directory.resolve("catalog.db.damaged-1"))).isTrue();
  }

  @Test
  void failedMigrationIsRolledBack() throws Exception {
    try (Catalog catalog = Catalog.open(file)) {
      catalog.update(rows.snapshot());
    }
    SqliteClient.run(file, "CREATE TABLE second (id INTEGER)");
    List<String> migrations = new ArrayList<>(Schema.loadMigrations());
    migrations.add("CREATE TABLE first (id INTEGER); CREATE TABLE second (id INTEGER);");

    try (Catalog catalog = Catalog.open(file, new Schema(migrations), NO_LIMIT)) {
      assertThat(catalog.update(rows.snapshot())).isTrue();
    }

    assertThat(CatalogFixture.readTables(file)).isEqualTo(rows.expected());
    assertThat(SqliteClient.run(directory.resolve("catalog.db.damaged-1"), "PRAGMA user_version"))
        .as("schema version after migration 2 failed on an existing table")
        .containsExactly("1");
    assertThat(
            SqliteClient.run(
                directory.resolve("catalog.db.damaged-1"), "SELECT name FROM sqlite_master"))
        .as("the first statement of migration 2 is undone")
        .contains("second")
        .doesNotContain("first");
  }
}
