package io.ottla.storage.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the catalog with the expected rows under random snapshots, restarts and external edits.
 * A failure reports its seed; reproduce it with {@code -Dottla.seed=…}.
 */
class CatalogRandomTest {
  private static final List<String> EDITS =
      List.of(
          "DELETE FROM partitions WHERE partition_number % 2 = 0",
          "UPDATE consumer_groups SET member_id = 'me'",
          "PRAGMA foreign_keys = ON; DELETE FROM topics WHERE name LIKE '%2'",
          "DELETE FROM topics WHERE name LIKE '%1'",
          "UPDATE offset_commitments SET \"offset\" = \"offset\" + 1",
          "INSERT INTO consumers SELECT id + 1000, id, 'mine', 'now' FROM clusters",
          "DELETE FROM brokers");

  @TempDir private Path directory;

  @Test
  void catalogMatchesEverySnapshotAndKeepsIdsStable() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Path file = directory.resolve("catalog.db");
    Catalog catalog = Catalog.open(file);
    Map<String, String> previousIds = new HashMap<>();
    boolean edited = false;
    for (int step = 0; step < TestScale.of(30, 60); step++) {
      String description = "seed " + seed + " step " + step;
      CatalogFixture rows = randomRows(random);
      assertThat(catalog.update(rows.snapshot())).as(description).isTrue();

      assertThat(CatalogFixture.readTables(file)).as(description).isEqualTo(rows.expected());
      Map<String, String> currentIds = CatalogFixture.generatedIds(file);
      if (!edited) {
        Map<String, String> survivingIds = new HashMap<>(currentIds);
        survivingIds.keySet().retainAll(previousIds.keySet());
        assertThat(previousIds).as(description).containsAllEntriesOf(survivingIds);
      }
      previousIds = currentIds;
      edited = random.nextInt(5) == 0;
      if (edited) {
        SqliteClient.run(file, EDITS.get(random.nextInt(EDITS.size())));
      }
      if (random.nextInt(4) == 0) {
        catalog.close();
        catalog = Catalog.open(file);
      }
    }
    catalog.close();
    try (var files = Files.list(directory)) {
      assertThat(files).as("seed " + seed).containsExactly(file);
    }
  }

  private static CatalogFixture randomRows(Random random) {
    CatalogFixture rows = new CatalogFixture();
    for (int broker = 1; broker <= 3; broker++) {
      rows.broker(broker, random.nextInt(4) == 0 ? "stopped" : "running");
    }
    for (int topic = 0; topic < 4; topic++) {
      if (random.nextInt(4) == 0) {
        continue;
      }
      UUID id = new UUID(3, topic * 2L + random.nextInt(2));
      int partitions = 1 + random.nextInt(4);
      rows.topic(id, "t" + topic, 0);
      for (int p = 0; p < partitions; p++) {
        rows.partition(id, p, random.nextInt(4));
        for (String group : List.of("g1", "g2")) {
          if (random.nextBoolean()) {
            rows.group(group, random.nextBoolean() ? "m" : null, id, p, random.nextInt(9) - 1);
            if (random.nextBoolean()) {
              rows.commit(group, id, p, random.nextInt(100));
            }
          }
        }
      }
    }
    for (int id = 1; id <= 5; id++) {
      if (random.nextBoolean()) {
        rows.producer(id, "p" + random.nextInt(2));
      }
      if (random.nextBoolean()) {
        rows.consumer(id, "g" + random.nextInt(2));
      }
    }
    return rows;
  }
}
