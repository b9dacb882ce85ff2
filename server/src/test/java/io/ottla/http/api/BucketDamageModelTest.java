package io.ottla.http.api;

import static io.ottla.http.api.DamagedBucket.awaitSnapshot;
import static io.ottla.http.api.DamagedBucket.backUp;
import static io.ottla.http.api.DamagedBucket.status;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.restore.BackupVerifier;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.bucket.StoredObjects;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Damages one object of each kind, at each stage of its life, in each way. A seed chooses the
 * object and the position. No reader reports the damage, so the server must find it.
 */
@Tag("soak")
class BucketDamageModelTest {
  private static final int EVENTS = TieredTopic.EVENTS + 2;
  private static final String ABORT_INDEX = "%020d.abortindex".formatted(TieredTopic.CLOSED_EVENTS);

  /** What the damaged object is to the newest restore point. */
  enum Target {
    NEWEST_RESTORE_POINT,
    EARLIER_RESTORE_POINT,
    WAL,
    SNAPSHOT,
    CHECKPOINT,
    ACTIVE_SEGMENT,
    CLOSED_SEGMENT,
    /** A closed segment that is due for offloading when the server starts. */
    DUE_SEGMENT,
    /**
     * A segment that the snapshot has as a file, and that the WAL offloads. The restart deletes its
     * files.
     */
    JUST_OFFLOADED_SEGMENT,
    OFFLOADED_SEGMENT,
    ABORT_INDEX_OF_ACTIVE_SEGMENT,
    ABORT_INDEX_OF_CLOSED_SEGMENT,
    /** An abort index stays on the disks when its segment is offloaded. */
    ABORT_INDEX_OF_OFFLOADED_SEGMENT;

    boolean isAbortIndex() {
      return compareTo(ABORT_INDEX_OF_ACTIVE_SEGMENT) >= 0;
    }

    boolean isOnlyCopy() {
      return this == JUST_OFFLOADED_SEGMENT || this == OFFLOADED_SEGMENT;
    }
  }

  private final DamagedBucket bucket = new DamagedBucket();

  @TempDir private Path directory;
  @TempDir private Path scratch;

  static Stream<Arguments> cases() {
    return Stream.of(Target.values())
        .flatMap(target ->
            Stream.of(Damage.values())
                .map(damage -> Arguments.of(target, damage, Seeds.current())));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void damageIsRepairedOrReportedAndLosesOnlyWhatHadNoOtherCopy(
      Target target, Damage damage, long seed) throws IOException {
    var random = new Random(seed + 31L * target.name().hashCode() + damage.name().hashCode());
    String topicId = writeHistory(target);
    int baseOffset = target == Target.ACTIVE_SEGMENT ? 30 : 10 * random.nextInt(3);
    String segment = "%s/0/%020d.log".formatted(topicId, baseOffset);
    String key = chooseObject(target, target.isAbortIndex() ? ABORT_INDEX : segment, random);
    bucket.damage(damage, key, random.nextInt(StoredObjects.read(bucket.objects, key).length));

    var settings = TestBucketSettings.withScrubInterval(bucket.settings(), Duration.ofMillis(200));
    try (var server =
        DamagedBucket.open(
            directory,
            target == Target.DUE_SEGMENT
                ? TestBucketSettings.withLocalRetention(settings, Optional.of(Duration.ZERO))
                : settings)) {
      Api api = server.api();
      JsonNode status = awaitScrubAndRepair(api);

      List<Integer> surviving = new ArrayList<>(range(0, EVENTS));
      if (target.isOnlyCopy()) {
        assertThat(status.findValuesAsString("first_offset"))
            .containsExactly(Integer.toString(baseOffset));
        assertRestorable(api, "other", range(0, TieredTopic.EVENTS));
        for (JsonNode lost : backUp(api, "\"accept_loss\":true").ok(200).path("lost")) {
          List<Integer> offsets =
              range(
                  lost.required("first_offset").asInt(), lost.required("last_offset").asInt() + 1);
          assertThat(offsets)
              .isSubsetOf(range(baseOffset, baseOffset + 10))
              .hasSize(damage == Damage.FLIPPED_BIT ? 5 : offsets.size());
          surviving.removeAll(offsets);
        }
      } else {
        // A restore point or a snapshot cannot be written again, so earlier restore points stay
        // damaged.
        assertThat(status.findValuesAsString("object"))
            .allMatch(object -> ObjectKeys.isDocument(object) && key.endsWith(object));
      }

      assertVerifies();
      if (target == Target.DUE_SEGMENT) {
        eventually(() ->
            assertThat(new TieredTopic(api, "t").sizes("remote_bytes"))
                .allMatch(bytes -> bytes > 3000));
      }
      eventually(() ->
          assertThat(valuesOf(new TieredTopic(api, "t").read("offset=0"))).isEqualTo(surviving));
      assertRestorable(api, "t", surviving);
      if (target.isAbortIndex()) {
        assertRestorable(api, "other", range(0, TieredTopic.EVENTS));
      }
    }
  }

  private void assertVerifies() {
    BackupVerifier.verify(
        bucket.objects.copy(), Optional.empty(), Optional.empty(), scratch, RestoreProgress.NONE);
  }

  /** Leaves a snapshot, and two restore points with WAL after it. Returns the id of topic t. */
  private String writeHistory(Target target) throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      Api api = server.api();
      TieredTopic.create(api, "other");
      if (target.isAbortIndex()) {
        writeAbortIndex(server, target);
      }
      TieredTopic topic = TieredTopic.create(api, "t");
      awaitSnapshot(server, topic, 4);
      if (target.isOnlyCopy()) {
        topic.enableOffloading();
        topic.awaitOffloaded();
      }
      if (target == Target.OFFLOADED_SEGMENT) {
        awaitSnapshot(server, topic, 1);
      }
      for (int value = TieredTopic.EVENTS; value < EVENTS; value++) {
        api.post("/events", "{\"topic\":\"t\",\"value\":%s}".formatted(value)).ok(201);
        backUp(api, "").ok(200);
      }
      return topic.id();
    }
  }

  /** Aborts a transaction in the last segment of the other topic, and waits for its snapshot. */
  private static void writeAbortIndex(EmbeddedDeployment server, Target target) {
    abortTransaction(server, "-1");
    if (target != Target.ABORT_INDEX_OF_ACTIVE_SEGMENT) {
      abortTransaction(server, "\"%s\"".formatted("x".repeat(1000))); // Begins a new segment.
    }
    boolean isOffloaded = target == Target.ABORT_INDEX_OF_OFFLOADED_SEGMENT;
    if (isOffloaded) {
      new TieredTopic(server.api(), "other").enableOffloading();
    }
    ClusterArchiver archiver = DamagedBucket.archiverOf(server);
    eventually(() -> {
      archiver.requestSnapshot(1);
      List<String> names =
          archiver.committedSnapshot(1).stream()
              .flatMap(snapshot -> snapshot.partitions().stream())
              .flatMap(partition -> partition.files().stream())
              .map(Snapshot.StoredFile::name)
              .toList();
      assertThat(names).contains(ABORT_INDEX);
      assertThat(names.contains("%020d.log".formatted(TieredTopic.CLOSED_EVENTS)))
          .isEqualTo(!isOffloaded);
    });
  }

  /** Writes one event to the other topic in a Kafka transaction, which a new producer aborts. */
  private static void abortTransaction(EmbeddedDeployment server, String value) {
    ServingCluster cluster = server.deployment().onlineClusters().getFirst();
    KafkaTransactions transactions = server.services().kafkaTransactions(Permissions.ALL);
    Topic topic = cluster.view().topic("other").orElseThrow();
    var init =
        new InitProducer(Owner.ANONYMOUS, Optional.empty(), KafkaTransactions.MAX_TIMEOUT_MS);
    TransactionalId created = awaitId(() -> transactions.initProducer(cluster, "id", init));
    var begin = new AddParticipants(created.producer(), new TreeSet<>(Set.of(1)), true);
    TransactionalId id = awaitId(() -> transactions.addParticipants(cluster, "id", begin));
    var append =
        new DataCommand.Append(
            topic.id(),
            0,
            KafkaBatches.transactional(id.producer().producerId(), id.producer().epoch(), 0, value),
            Optional.of(new DedupToken.OfBatch(false, id.transactionNumber(), Owner.ANONYMOUS)));
    assertThat(cluster.dataGroup(topic, 0).accumulator().submitAndAwait(List.of(append)))
        .isEqualTo(CommandResult.DONE);
    var _ = awaitId(() -> transactions.initProducer(cluster, "id", init));
  }

  /** Repeats a request while the previous transaction is still ending. */
  private static TransactionalId awaitId(Supplier<TransactionOutcome> request) {
    return await()
        .ignoreExceptionsInstanceOf(ServiceException.class)
        .until(() -> request.get().id(), Optional::isPresent)
        .orElseThrow();
  }

  private String chooseObject(Target target, String fileName, Random random) throws IOException {
    ClusterArchive archive = ClusterArchive.list(bucket.objects).getFirst();
    RestorePoint newest = archive.newest().orElseThrow();
    try (RestoreChain chain = RestoreChain.load(archive, newest)) {
      Stream<String> objects = chain.objects().stream().map(ObjectRef::key);
      List<String> keys =
          (switch (target) {
                case NEWEST_RESTORE_POINT -> Stream.of(ObjectKeys.restorePoint(newest.number()));
                case EARLIER_RESTORE_POINT ->
                    chain.ancestors().stream().map(ObjectKeys::restorePoint);
                case WAL -> objects.filter(key -> key.startsWith("wal/"));
                case SNAPSHOT -> objects.filter(ObjectKeys::isDocument);
                case CHECKPOINT -> objects.filter(key -> key.contains(".checkpoint-"));
                default -> objects.filter(key -> key.contains(fileName));
              })
              .toList();
      return archive.directory() + "/" + keys.get(random.nextInt(keys.size()));
    }
  }

  /** Returns the status once a scrub has ended, and all that can be repaired is. */
  private static JsonNode awaitScrubAndRepair(Api api) {
    eventually(() -> {
      JsonNode status = status(api);
      assertThat(status.required("checked_at").isNull()).as("%s", status).isFalse();
    });
    eventually(() -> {
      JsonNode status = status(api);
      boolean isRestorable = status.required("state").asString().equals("active");
      assertThat(status.required("damage"))
          .allMatch(damage -> isRestorable || !damage.required("topic").isNull());
    });
    return status(api);
  }

  private static void assertRestorable(Api api, String topic, List<Integer> values) {
    api.restore("topics=%s&as=%s-copy".formatted(topic, topic), "{}").ok(201);
    assertThat(valuesOf(new TieredTopic(api, topic + "-copy").read("offset=0"))).isEqualTo(values);
  }
}
