package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.DamagedBucket.Damage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the id logs in backups. Batches 0 and 1 are in a snapshot, and batch 2 in the WAL. */
@Tag("merge")
class IdRestoreTest {
  private static final int BATCH_EVENTS = 200;

  private final DamagedBucket bucket = new DamagedBucket();

  @TempDir private Path original;
  @TempDir private Path replacement;

  @Test
  void rewindKeepsTheIdsAndKeysOfRestoredEventsAndNoOthers() throws IOException {
    try (var server = DamagedBucket.create(original, bucket.settings())) {
      Api api = server.api();
      String time = populate(server);
      repeatedCount(api, 3);
      transact(api, "later");

      api.restore("cluster=c1&rewind=true&at=" + time, "{}").ok(201);

      assertThat(IntStream.range(0, 4).map(batch -> repeatedCount(api, batch)))
          .containsExactly(BATCH_EVENTS, BATCH_EVENTS, BATCH_EVENTS, 0);
      assertThat(transact(api, "early").path("repeated").asBoolean()).isTrue();
      assertThat(transact(api, "later").path("repeated").asBoolean()).isFalse();
    }
  }

  @Test
  void restoreWithoutADamagedBlockForgetsTheIdsUpToItAndNoEvent() throws IOException {
    try (var server = DamagedBucket.create(original, bucket.settings())) {
      populate(server);
    }
    assertThat(bucket.keysContaining("/-1/")).isNotEmpty();
    for (String key : bucket.keysContaining("/-1/")) {
      bucket.damage(Damage.FLIPPED_BIT, key, 200);
    }

    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();
      api.restore("take_over=true", "{}").problem(422, "damaged_backup");
      JsonNode restored = api.restore("take_over=true&accept_loss=true", "{}").ok(201);

      assertThat(restored.path("lost")).isEmpty();
      assertThat(IntStream.range(0, 3).map(batch -> repeatedCount(api, batch)))
          .containsExactly(0, BATCH_EVENTS, BATCH_EVENTS);
      DamagedBucket.backUp(api, "").ok(200);
    }
  }

  @Test
  void idsThatWereCorruptWhenBackedUpDoNotPreventTheRestoreOfATopic() throws IOException {
    try (var server = DamagedBucket.create(original, bucket.settings())) {
      Api api = server.api();
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      repeatedCount(api, 0);
      repeatedCount(api, 1);
      corruptFirstBlock("t-0.ids");
      DamagedBucket.awaitIdleBackup(server, new TieredTopic(api, "t"));
      assertThat(api.delete("/topic/t").status()).isEqualTo(204);

      api.restore("topics=t", "{}").ok(201);

      assertThat(api.get("/topic/t").ok(200).at("/partition_details/0/end_offset").asInt())
          .isEqualTo(2 * BATCH_EVENTS);
      assertThat(api.get("/topic/t").ok(200).get("id_window_ms").asLong()).isLessThan(86_400_000);
      assertThat(IntStream.range(0, 2).map(batch -> repeatedCount(api, batch)))
          .containsExactly(0, BATCH_EVENTS);
    }
  }

  private void corruptFirstBlock(String directory) throws IOException {
    Path file = original.resolve("c1/broker-1/topics/" + directory + "/00000000000000000000.log");
    Files.write(file, new byte[100], StandardOpenOption.WRITE);
  }

  /** Returns the time of the restore point. */
  private static String populate(EmbeddedDeployment server) {
    Api api = server.api();
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
    repeatedCount(api, 0);
    repeatedCount(api, 1);
    transact(api, "early");
    DamagedBucket.awaitIdleBackup(server, new TieredTopic(api, "t"));
    repeatedCount(api, 2);
    return DamagedBucket.backUp(api, "").ok(200).required("time").asString();
  }

  private static int repeatedCount(Api api, int batch) {
    String events =
        IntStream.range(0, BATCH_EVENTS)
            .mapToObj(i -> "{\"id\":\"%d-%d\",\"value\":0}".formatted(batch, i))
            .collect(Collectors.joining(",", "[", "]"));
    eventually(() -> api.get("/topic/t").ok(200));
    return api.post("/events?topic=t", events).ok(201).path("repeated_count").asInt(0);
  }

  private static JsonNode transact(Api api, String key) {
    byte[] body = "{\"events\":[{\"topic\":\"t\",\"value\":1}]}".getBytes(UTF_8);
    return api.post("/transaction", body, "Idempotency-Key", key).ok(201);
  }
}
