package io.ottla.http.api;

import static io.ottla.http.api.DamagedBucket.awaitSnapshot;
import static io.ottla.http.api.TieredTopic.EVENTS;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.DamagedBucket.Damage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests restores from a backup with a damaged segment, after its server was lost. */
@Tag("merge")
class PartialRestoreTest {
  private final DamagedBucket bucket = new DamagedBucket();

  @TempDir private Path lost;
  @TempDir private Path replacement;

  /** Backs up two topics, and flips a bit in offsets 0 to 4 and 30 to 34 of {@code clicks}. */
  private void backUpAndDamageClicks() throws IOException {
    try (var server = DamagedBucket.create(lost, bucket.settings())) {
      TieredTopic.create(server.api(), "orders");
      TieredTopic clicks = TieredTopic.create(server.api(), "clicks");
      awaitSnapshot(server, clicks, 4);
      server.api().post("/events", "{\"topic\":\"clicks\",\"value\":35}").ok(201);
      DamagedBucket.backUp(server.api(), "").ok(200);
      bucket.damageSegment(Damage.FLIPPED_BIT, clicks, 0);
      bucket.damageSegment(Damage.FLIPPED_BIT, clicks, 30);
    }
  }

  private static void assertRestOfClicks(Api api, JsonNode restored) {
    assertThat(restored.required("lost").findValuesAsString("first_offset"))
        .containsExactly("0", "30");
    assertThat(restored.required("lost").findValuesAsString("last_offset"))
        .containsExactly("4", "34");
    List<Integer> rest = range(5, 36).stream().filter(value -> value / 5 != 6).toList();
    eventually(
        () ->
            assertThat(valuesOf(new TieredTopic(api, "clicks").read("offset=0"))).isEqualTo(rest));
  }

  @Test
  void restoreOfATopicNeedsOnlyItsOwnSegments() throws IOException {
    backUpAndDamageClicks();
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();

      api.post("/restore?cluster=c1&topics=orders&into=c2", "{}").ok(201);

      new TieredTopic(api, "orders").awaitReadableFrom(0);
      String clicks = "/restore?cluster=c1&topics=clicks&into=c2";
      assertThat(api.post(clicks, "{}").text()).contains("damaged_backup", "--accept-loss");
      assertRestOfClicks(api, api.post(clicks + "&accept_loss=true", "{}").ok(201));
    }
  }

  @Test
  void clusterIsRestoredWithoutItsDamagedBatchesIfTheOperatorAcceptsThat() throws IOException {
    backUpAndDamageClicks();
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();
      api.post("/restore?take_over=true", "{}").problem(422, "damaged_backup");

      JsonNode restored = api.post("/restore?take_over=true&accept_loss=true", "{}").ok(201);

      assertRestOfClicks(api, restored);
      new TieredTopic(api, "orders").awaitReadableFrom(0);
      DamagedBucket.backUp(api, "").ok(200);
    }
  }

  @Test
  void missingOffloadedSegmentIsNeverRestoredSilently() throws IOException {
    try (var server = DamagedBucket.create(lost, TieredTopic.eagerSettings(bucket.store))) {
      TieredTopic topic = TieredTopic.create(server.api(), "t").awaitOffloaded();
      awaitSnapshot(server, topic, 1);
      bucket.damageSegment(Damage.REMOVED, topic, 0);
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();
      api.post("/restore?take_over=true", "{}").problem(422, "damaged_backup");

      JsonNode restored = api.post("/restore?take_over=true&accept_loss=true", "{}").ok(201);

      assertThat(restored.required("lost").findValuesAsString("last_offset")).containsExactly("9");
      var topic = new TieredTopic(api, "t");
      eventually(() -> assertThat(valuesOf(topic.read("offset=0"))).isEqualTo(range(10, EVENTS)));
    }
  }
}
