package io.ottla.http.api;

import static io.ottla.http.api.DamagedBucket.awaitSnapshot;
import static io.ottla.http.api.TieredTopic.EVENTS;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests restores from a backup with damaged objects, after its server was lost. */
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
    eventually(() ->
        assertThat(valuesOf(new TieredTopic(api, "clicks").read("offset=0"))).isEqualTo(rest));
  }

  @Test
  void restoreOfATopicNeedsOnlyItsOwnSegments() throws IOException {
    backUpAndDamageClicks();
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();

      api.restore("cluster=c1&topics=orders&into=c2", "{}").ok(201);

      new TieredTopic(api, "orders").awaitReadableFrom(0);
      String clicks = "cluster=c1&topics=clicks&into=c2";
      assertThat(api.restore(clicks, "{}").text()).contains("damaged_backup", "--accept-loss");
      assertRestOfClicks(api, api.restore(clicks + "&accept_loss=true", "{}").ok(201));
    }
  }

  @Test
  void clusterIsRestoredWithoutItsDamagedBatchesIfTheOperatorAcceptsThat() throws IOException {
    backUpAndDamageClicks();
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();
      api.restore("take_over=true", "{}").problem(422, "damaged_backup");

      JsonNode restored = api.restore("take_over=true&accept_loss=true", "{}").ok(201);

      assertRestOfClicks(api, restored);
      new TieredTopic(api, "orders").awaitReadableFrom(0);
      DamagedBucket.backUp(api, "").ok(200);
    }
  }

  /** The damaged segment is the active one, and has two delayed jobs and a finished one. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restoreCountsTheUnfinishedJobsThatItLeavesOutAsLost(boolean isUndo) throws IOException {
    try (var server = DamagedBucket.create(lost, bucket.settings())) {
      Api api = server.api();
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      api.post("/queue", "{\"name\":\"q\",\"topics\":[\"t\"]}").ok(201);
      api.post("/queue", "{\"name\":\"f\",\"topics\":[\"t\"],\"filter\":\"value > 0\"}").ok(201);
      for (int delayMs : List.of(3_600_000, 0, 3_600_000)) {
        api.post("/events", "{\"topic\":\"t\",\"value\":1,\"delay_ms\":%s}".formatted(delayMs))
            .ok(201);
      }
      var topic = new TieredTopic(api, "t");
      awaitSnapshot(server, topic, 1);
      JsonNode taken = api.post("/queue/q/take", "{\"wait_ms\":50000}").ok(200);
      api.post("/queue/q/ack", "{\"accept\":%s}".formatted(taken.required("lease"))).ok(200);
      DamagedBucket.backUp(api, "").ok(200);
      // A repair would upload the segment again.
      bucket.store.inject(
          Fault.UNAVAILABLE,
          request ->
              request.operation() == Operation.CREATE && request.key().contains("/segment/"));
      bucket.damageSegment(Damage.REMOVED, topic, 0);
      if (isUndo) {
        api.send("DELETE", "/topic/t?force=true", "").ok(204);
        api.restore("topics=t&accept_loss=true", "{}").ok(201);
        assertDelayedJobsAreLost(api);
        return;
      }
    }
    bucket.store.heal();
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      server.api().restore("take_over=true&accept_loss=true", "{}").ok(201);
      assertDelayedJobsAreLost(server.api());
    }
  }

  private static void assertDelayedJobsAreLost(Api api) {
    eventually(() -> api.get("/queue/q").ok(200));
    DamagedBucket.assertLostJobs(api.get("/queue/q").ok(200), 2);
    DamagedBucket.assertLostJobs(api.get("/queue/f").ok(200), 3);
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
      api.restore("take_over=true", "{}").problem(422, "damaged_backup");

      JsonNode restored = api.restore("take_over=true&accept_loss=true", "{}").ok(201);

      assertThat(restored.required("lost").findValuesAsString("last_offset")).containsExactly("9");
      var topic = new TieredTopic(api, "t");
      eventually(() -> assertThat(valuesOf(topic.read("offset=0"))).isEqualTo(range(10, EVENTS)));
    }
  }

  @Test
  void anyNumberOfSegmentsMayBeMissing() throws IOException {
    int segments = BackupDamage.MAX_OBJECTS + 2;
    try (var server = DamagedBucket.create(lost, bucket.settings())) {
      Api api = server.api();
      api.post(
              "/topic",
              "{\"name\":\"t\",\"partitions\":1,\"segment_bytes\":1500,\"compression\":\"none\"}")
          .ok(201);
      for (int offset = 0; offset < segments; offset++) {
        String event =
            "{\"topic\":\"t\",\"key\":\"%s\",\"value\":%s}".formatted("x".repeat(1000), offset);
        api.post("/events", event).ok(201);
      }
      var topic = new TieredTopic(api, "t");
      awaitSnapshot(server, topic, segments);
      for (String key : bucket.keysContaining(topic.id())) {
        if (!key.contains("%020d.log".formatted(segments - 1))) {
          bucket.objects.delete(key);
        }
      }
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      Api api = server.api();

      JsonNode restored = api.restore("take_over=true&accept_loss=true", "{}").ok(201);

      assertThat(restored.required("lost").findValuesAsString("last_offset"))
          .containsExactly(Integer.toString(segments - 2));
      var topic = new TieredTopic(api, "t");
      eventually(
          () -> assertThat(valuesOf(topic.read("offset=1000"))).containsExactly(segments - 1));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"take_over=true", "cluster=c1&topics=t&into=c2"})
  void failedRestoreKeepsItsDownloadsAcrossARestart(String query) throws IOException {
    try (var server = DamagedBucket.create(lost, bucket.settings())) {
      awaitSnapshot(server, TieredTopic.create(server.api(), "t"), 4);
      server.api().post("/events", "{\"topic\":\"t\",\"value\":35}").ok(201);
      DamagedBucket.backUp(server.api(), "").ok(200);
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      int before = bucket.store.requests().size();
      var hasDownloaded = new AtomicBoolean();
      bucket.store.inject(
          Fault.CORRUPT_BODY,
          request -> {
            hasDownloaded.compareAndSet(false, request.key().contains("/segment/"));
            return hasDownloaded.get() && request.key().contains("/wal/");
          });
      server.api().restore("" + query, "{}").problem(422, "damaged_backup");
      assertThat(segmentDownloadsSince(before)).isEqualTo(4);
      bucket.store.heal();
    }
    Path kept = replacement.resolve(".restore/downloads");
    assertThat(kept).isNotEmptyDirectory();
    try (Stream<Path> files = Files.list(kept)) {
      Files.write(files.findFirst().orElseThrow(), new byte[2000]);
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      int before = bucket.store.requests().size();

      server.api().restore("" + query, "{}").ok(201);

      assertThat(segmentDownloadsSince(before)).as("the overwritten file").isOne();
      var topic = new TieredTopic(server.api(), "t");
      eventually(() -> assertThat(valuesOf(topic.read("offset=0"))).isEqualTo(range(0, 36)));
      eventually(() -> assertThat(kept).doesNotExist());
    }
  }

  private long segmentDownloadsSince(int requests) {
    return bucket.store.requests().stream()
        .skip(requests)
        .filter(request -> request.operation() == Operation.GET)
        .filter(request -> request.key().contains("/segment/"))
        .count();
  }

  @Test
  void corruptRestorePointOfARestoreFencesTheOldServerButNotTheNewOne() throws IOException {
    try (var server = DamagedBucket.create(lost, bucket.settings())) {
      TieredTopic.create(server.api(), "t");
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      // Without a snapshot, the restore point of the take-over remains the newest.
      bucket.store.inject(
          Fault.UNAVAILABLE,
          request ->
              request.operation() == Operation.CREATE && request.key().contains("/snapshot/"));
      server.api().restore("take_over=true", "{}").ok(201);
    }
    bucket.store.heal();
    bucket.damage(Damage.FLIPPED_BIT, bucket.keysContaining("/restore-point/").getFirst(), 200);

    try (var server = DamagedBucket.open(lost, bucket.settings())) {
      DamagedBucket.backUp(server.api(), "").problem(409, "backup_fenced");
    }
    try (var server = DamagedBucket.open(replacement, bucket.settings())) {
      DamagedBucket.backUp(server.api(), "").ok(200);
    }
  }
}
