package io.ottla.http.api;

import static io.ottla.http.api.DamagedBucket.awaitSnapshot;
import static io.ottla.http.api.DamagedBucket.backUp;
import static io.ottla.http.api.DamagedBucket.status;
import static io.ottla.http.api.TieredTopic.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.BackupVerifier;
import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.StoredObjects;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that damage in the bucket becomes known, and is then repaired or reported. */
@Tag("merge")
class BucketDamageTest {
  private final DamagedBucket bucket = new DamagedBucket();

  @TempDir private Path directory;
  @TempDir private Path scratch;

  private void assertVerifies(ObjectStore store) {
    BackupVerifier.verify(store, Optional.empty(), Optional.empty(), scratch, (_, _, _) -> {});
  }

  @Test
  void backupNowReplacesExpiredObjectsBeforeItSucceeds() throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      awaitSnapshot(server, TieredTopic.create(server.api(), "t"), 4);
      for (String key : bucket.keysContaining(".checkpoint-")) {
        bucket.objects.delete(key);
      }

      backUp(server.api(), "").ok(200);

      assertVerifies(bucket.objects.copy());
    }
  }

  @Test
  void failedReadIsReportedEverywhereUntilTheObjectIsRecovered() throws IOException {
    var settings = TieredTopic.eagerSettings(bucket.store);
    String key;
    byte[] original;
    try (var server = DamagedBucket.create(directory, settings)) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      DamagedBucket.awaitOnlyCopy(server, topic);
      var before = bucket.objects.copy();
      bucket.damageSegment(Damage.FLIPPED_BIT, topic, 10);

      topic.read("offset=10").problem(503, "bucket_unavailable");

      eventually(() -> assertThat(status(api).findValuesAsString("topic")).containsExactly("t"));
      JsonNode damage = status(api).required("damage").required(0);
      assertThat(damage.required("first_offset").asLong()).isEqualTo(10);
      assertThat(damage.required("last_offset").asLong()).isEqualTo(19);
      assertThat(api.get("/cluster/c1").text()).doesNotContain("can be restored");
      assertThat(MetricsPage.read(api).value("ottla_backup_damaged_objects", "cluster", "c1"))
          .isOne();
      MetricsPage.awaitProblem("backup_damaged", api, "c1");
      key = bucket.keysContaining(damage.required("object").asString()).getFirst();
      original = StoredObjects.read(before, key);
    }

    try (var server = DamagedBucket.open(directory, settings)) {
      Api api = server.api();
      eventually(() -> assertThat(status(api).required("state").asString()).isEqualTo("damaged"));
      backUp(api, "").problem(422, "damaged_backup");

      bucket.objects.overwrite(key, original);

      backUp(api, "").ok(200);
      assertThat(status(api).required("damage")).isEmpty();
    }
  }

  @Test
  void unavailableSegmentIsGivenUpOnlyOnceItIsMissing() throws IOException {
    try (var server = DamagedBucket.create(directory, TieredTopic.eagerSettings(bucket.store))) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      DamagedBucket.awaitOnlyCopy(server, topic);
      String name = "%s/0/%020d.log".formatted(topic.id(), 10);
      bucket.store.inject(
          Fault.UNAVAILABLE,
          request -> request.operation() == Operation.GET && request.key().contains(name));
      topic.read("offset=10").problem(503, "bucket_unavailable");

      for (Api.Response response :
          List.of(
              backUp(api, "\"accept_loss\":true"),
              backUp(api, "\"accept_loss\":true,\"take_over\":true"),
              backUp(api, "\"to\":\"%s\"".formatted(scratch)),
              api.restore("topics=t&as=copy&accept_loss=true", "{}"),
              api.restore("topics=t&as=copy", "{}"))) {
        assertThat(response.problem(503, "bucket_unavailable").required("detail").asString())
            .contains("injected fault")
            .doesNotContain("accept_loss");
      }
      assertThat(status(api).required("damage")).isEmpty();

      bucket.damageSegment(Damage.REMOVED, topic, 10);
      bucket.store.heal();
      JsonNode lost = backUp(api, "\"accept_loss\":true").ok(200).required("lost");
      assertThat(lost.findValuesAsString("first_offset")).containsExactly("10");
      assertThat(lost.findValuesAsString("last_offset")).containsExactly("19");
    }
  }

  @Test
  void offloadedSegmentIsRepairedFromItsFileUntilThatIsDeleted() throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      awaitSnapshot(server, topic, 4);
      topic.enableOffloading();
      eventually(() -> assertThat(topic.sizes("remote_bytes")).allMatch(bytes -> bytes > 3000));
      bucket.damageSegment(Damage.REMOVED, topic, 10);

      backUp(api, "").ok(200);

      topic.awaitReadableFrom(0);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void damageThatARestoreOrCopyHasFoundIsRepairedByTheNextBackup(
      boolean isCopy, @TempDir Path target) throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      awaitSnapshot(server, topic, 4);
      bucket.damageSegment(Damage.FLIPPED_BIT, topic, 10);
      Api.Response response =
          isCopy
              ? backUp(api, "\"to\":\"%s\"".formatted(target))
              : api.restore("topics=t&as=copy", "{}");
      response.problem(422, "damaged_backup");

      backUp(api, "").ok(200);

      assertVerifies(bucket.objects.copy());
    }
  }

  @Test
  void missingObjectThatReturnsWithOtherContentStaysDamaged() throws IOException {
    try (var server = DamagedBucket.create(directory, TieredTopic.eagerSettings(bucket.store))) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      DamagedBucket.awaitOnlyCopy(server, topic);
      MemoryStore before = bucket.objects.copy();
      bucket.damageSegment(Damage.REMOVED, topic, 10);
      backUp(api, "").problem(422, "damaged_backup");

      String name = status(api).required("damage").required(0).required("object").asString();
      String key =
          before.list("").stream()
              .map(ObjectInfo::key)
              .filter(k -> k.endsWith(name))
              .findAny()
              .orElseThrow();
      bucket.objects.overwrite(key, new byte[StoredObjects.read(before, key).length]);

      backUp(api, "").problem(422, "damaged_backup");
    }
  }

  @Test
  void wrongBucketMakesNoRangeUnavailable() throws IOException {
    try (var server = DamagedBucket.create(directory, TieredTopic.eagerSettings(bucket.store))) {
      TieredTopic.create(server.api(), "t").awaitOffloaded();
    }

    try (var server = DamagedBucket.open(directory, new DamagedBucket().settings())) {
      Api api = server.api();
      eventually(() -> assertThat(status(api).required("state").asString()).isEqualTo("fenced"));
      var topic = new TieredTopic(api, "t");
      topic.awaitReadableFrom(TieredTopic.CLOSED_EVENTS);
      topic.read("offset=10").problem(503, "bucket_unavailable");

      assertThat(DamagedBucket.archiverOf(server).checkForDamage().objects()).isEmpty();
    }
  }

  @Test
  void restoreOfAnEarlierPointKnowsTheDamageThatWasFoundLater() throws IOException {
    try (var server = DamagedBucket.create(directory, TieredTopic.eagerSettings(bucket.store))) {
      Api api = server.api();
      TieredTopic topic = TieredTopic.create(api, "t");
      DamagedBucket.awaitOnlyCopy(server, topic);
      awaitSnapshot(server, topic, 1);
      String before = backUp(api, "").ok(200).required("time").asString();
      bucket.damageSegment(Damage.FLIPPED_BIT, topic, 10);
      topic.read("offset=10").problem(503, "bucket_unavailable");
      backUp(api, "").problem(422, "damaged_backup");
      api.send("DELETE", "/cluster/c1", "").ok(204);

      api.restore("{\"at\":\"%s\"}".formatted(before)).problem(422, "damaged_backup");
    }
  }

  @Test
  void statusOfABackupThatHasVanishedIsAnError() throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      TieredTopic.create(server.api(), "t");
      backUp(server.api(), "").ok(200);

      bucket.empty();

      assertThat(status(server.api()).required("error").isNull()).isFalse();
      eventually(() ->
          assertThat(server.api().get("/cluster/c1").text()).doesNotContain("can be restored"));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"TRUNCATED", "FLIPPED_BIT"})
  void repeatedCopyReplacesADamagedObject(Damage damage) throws IOException {
    var target = new DamagedBucket();
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      TieredTopic topic = TieredTopic.create(server.api(), "t");
      awaitSnapshot(server, topic, 4);
      copyTo(target.objects);
      target.damageSegment(damage, topic, 0);

      copyTo(target.objects);
    }

    assertVerifies(target.objects);
  }

  private void copyTo(ObjectStore target) {
    BackupCopier.copy(
        bucket.objects, target, Optional.empty(), Optional.empty(), (_, _, _) -> {}, _ -> {});
  }
}
