package io.ottla.http.api;

import static io.ottla.http.api.DamagedBucket.assertLostJobs;
import static io.ottla.http.api.DamagedBucket.backUp;
import static io.ottla.http.api.DamagedBucket.status;
import static io.ottla.http.api.MetricsPage.awaitProblem;
import static io.ottla.http.api.TieredTopic.CLOSED_EVENTS;
import static io.ottla.http.api.TieredTopic.EVENTS;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that offloaded events which cannot be read block only themselves. */
@Tag("merge")
class UnavailableRangeTest {
  private final DamagedBucket bucket = new DamagedBucket();

  private EmbeddedDeployment server;
  private Api api;
  private TieredTopic topic;

  @BeforeEach
  void offloadATopic(@TempDir Path directory) throws IOException {
    server = DamagedBucket.create(directory, TieredTopic.eagerSettings(bucket.store));
    api = server.api();
    topic = TieredTopic.create(api, "t");
    DamagedBucket.awaitOnlyCopy(server, topic);
  }

  @AfterEach
  void stop() throws IOException {
    bucket.store.heal();
    server.close();
  }

  /** A restore point that arrives after the deletions would hide them from the cluster. */
  private void emptyBucket() throws IOException {
    DamagedBucket.awaitIdleBackup(server, topic);
    bucket.empty();
  }

  private void createQueue(String moreSettings) {
    api.post(
            "/queue",
            "{\"name\":\"q\",\"topics\":[\"t\"],\"from\":\"earliest\",\"lease_ms\":600000%s}"
                .formatted(moreSettings))
        .ok(201);
  }

  /** Takes one job at a time, until exactly these have been delivered. */
  private void awaitDelivered(List<Integer> expected) {
    List<Integer> delivered = new ArrayList<>();
    eventually(() -> {
      while (true) {
        Api.Response response = api.post("/queue/q/take", "{\"wait_ms\":0}");
        if (response.status() != 200 || valuesOf(response).isEmpty()) {
          break;
        }
        delivered.addAll(valuesOf(response));
      }
      assertThat(delivered).containsExactlyInAnyOrderElementsOf(expected);
    });
  }

  private JsonNode unavailableRanges() {
    return topic.describe().required("partition_details").required(0).path("unavailable");
  }

  private static List<Integer> allEventsExcept(int from, int to) {
    return range(0, EVENTS).stream().filter(offset -> offset < from || offset >= to).toList();
  }

  @Test
  void queueDeliversLocalJobsDuringAnOutageAndTheOthersAfterIt() {
    createQueue("");
    bucket.store.inject(Fault.UNAVAILABLE);

    awaitDelivered(range(CLOSED_EVENTS, EVENTS));
    bucket.store.heal();

    awaitDelivered(range(0, CLOSED_EVENTS));
    assertThat(api.get("/queue/q").ok(200).required("dead").asInt()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",\"order\":\"partition\"", ",\"filter\":\"value >= 0\""})
  void queueThatCannotReadItsJobsSaysSo(String moreSettings) {
    bucket.store.inject(Fault.UNAVAILABLE);

    createQueue(moreSettings);

    eventually(() -> {
      api.post("/queue/q/take", "{\"wait_ms\":0}");
      assertThat(api.get("/queue/q").ok(200).required("status").asString()).isEqualTo("unreadable");
    });
    awaitProblem("unreadable", api, "q");
  }

  @Test
  void unreadableJobIsCancelledByItsPosition() {
    createQueue("");
    bucket.store.inject(Fault.UNAVAILABLE);
    String position = "{\"topic\":\"t\",\"partition\":0,\"offset\":0}";

    assertThat(api.post("/queue/q/cancel", position).ok(200).required("jobs")).hasSize(1);
    api.post("/queue/q/cancel", position).ok(200);

    bucket.store.heal();
    awaitDelivered(range(1, EVENTS));
  }

  private static void assertUnreadable(JsonNode response, int first, int end) {
    assertThat(response.path("unreadable").toString())
        .isEqualTo(
            "[{\"topic\":\"t\",\"partition\":0,\"first_offset\":%s,\"last_offset\":%s,\"count\":%s}]",
            first, end - 1, end - first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void selectionByIdChangesTheReadableJobsAndListsTheOthers(boolean isOutage) throws IOException {
    createQueue("");
    api.post("/events", "{\"topic\":\"t\",\"id\":\"local\",\"value\":35}").ok(201);
    if (isOutage) {
      bucket.store.inject(Fault.UNAVAILABLE);
    } else {
      makeUnavailable(10);
    }

    JsonNode found = api.get("/queue/q/jobs?id=local").ok(200);
    Api.Response moved = api.post("/queue/q/reschedule", "{\"id\":\"local\",\"delay_ms\":0}");
    Api.Response cancelled = api.post("/queue/q/cancel", "{\"id\":\"local\"}");
    Api.Response absent = api.post("/queue/q/cancel", "{\"id\":\"other\"}");

    assertThat(found.findValuesAsString("offset")).containsExactly("35");
    assertUnreadable(found, isOutage ? 0 : 10, isOutage ? CLOSED_EVENTS : 20);
    for (Api.Response change : List.of(moved, cancelled)) {
      if (isOutage) { // An unreadable job with this id would still run.
        change.problem(503, "bucket_unavailable");
        assertThat(change.text()).contains("were changed", "offsets 0 to 29 of t-0");
      } else {
        assertThat(change.ok(200).findValuesAsString("offset")).containsExactly("35");
        assertUnreadable(change.json(), 10, 20);
      }
    }
    absent.problem(isOutage ? 503 : 404, isOutage ? "bucket_unavailable" : "job_not_found");
    assertThat(absent.text())
        .contains("no readable job has this id", isOutage ? "30 jobs" : "10 jobs")
        .contains(isOutage ? "offsets 0 to 29 of t-0" : "offsets 10 to 19 of t-0");
    assertThat(api.get("/queue/q").ok(200).required("cancelled").asInt()).isOne();
    bucket.store.heal();
    awaitDelivered(isOutage ? range(0, EVENTS) : allEventsExcept(10, 20));
  }

  @Test
  void discardListsTheJobsThatItLeavesInTheQueue() {
    createQueue("");
    bucket.store.inject(Fault.UNAVAILABLE);
    String position = "{\"topic\":\"t\",\"partition\":0,\"offset\":0}";
    String request = "{\"events\":[" + position + "]}";

    assertThat(api.send("POST", "/queue/q/discard", request).ok(200).toString())
        .isEqualTo(
            "{\"count\":0,\"skipped\":1,\"unfinished\":[%s],\"next_cursor\":null}", position);

    api.post("/queue/q/cancel", position).ok(200);
    assertThat(api.send("POST", "/queue/q/discard", request).ok(200).toString())
        .isEqualTo("{\"count\":0,\"skipped\":1,\"next_cursor\":null}");
  }

  private void makeUnavailable(int baseOffset) throws IOException {
    bucket.damageSegment(Damage.REMOVED, topic, baseOffset);
    topic.read("offset=" + baseOffset).problem(503, "bucket_unavailable");
    eventually(() -> assertThat(unavailableRanges()).hasSize(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",\"order\":\"key\"", ",\"filter\":\"value >= 0\""})
  void jobsThatAreGivenUpCountAsLost(String moreSettings) throws IOException {
    makeUnavailable(10);
    createQueue(moreSettings);
    eventually(() -> assertThat(api.get("/queue/q").ok(200).path("unscanned").asInt()).isZero());

    backUp(api, "\"accept_loss\":true").ok(200);

    awaitDelivered(allEventsExcept(10, 20));
    assertLostJobs(api.get("/queue/q").ok(200), 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",\"filter\":\"value >= 0\""})
  void jobsInAnUnavailableRangeBecomeDeadLetters(String moreSettings) throws IOException {
    bucket.damageSegment(Damage.REMOVED, topic, 10);

    createQueue(moreSettings);

    awaitDelivered(allEventsExcept(10, 20));
    eventually(() -> {
      api.post("/queue/q/take", "{\"wait_ms\":0}");
      assertThat(api.get("/queue/q").ok(200).required("dead").asInt()).isEqualTo(10);
    });
  }

  @Test
  void listingOfJobsOmitsAnUnavailableRange() throws IOException {
    createQueue("");

    bucket.damageSegment(Damage.REMOVED, topic, 10);

    eventually(() ->
        assertThat(valuesOf(api.get("/queue/q/jobs?state=ready")))
            .isEqualTo(allEventsExcept(10, 20)));
    assertUnreadable(api.get("/queue/q/jobs?state=ready").ok(200), 10, 20);
  }

  @ParameterizedTest
  @CsvSource({"FLIPPED_BIT, 15", "TRUNCATED, 20", "REMOVED, 20"})
  void oneCommandGivesUpOnlyTheEventsThatAreLost(Damage damage, int endOfLoss) throws IOException {
    bucket.damageSegment(damage, topic, 10);
    topic.read("offset=10").problem(503, "bucket_unavailable");
    eventually(() -> assertThat(unavailableRanges()).hasSize(1));
    assertThat(unavailableRanges().findValuesAsString("last_offset")).containsExactly("19");
    assertThat(backUp(api, "").text()).contains("damaged_backup", "--accept-loss");

    JsonNode lost = backUp(api, "\"accept_loss\":true").ok(200).required("lost");

    assertThat(lost.toString())
        .isEqualTo(
            "[{\"topic\":\"t\",\"partition\":0,\"first_offset\":10,\"last_offset\":%s}]",
            endOfLoss - 1);
    assertThat(valuesOf(topic.read("offset=0"))).isEqualTo(allEventsExcept(10, endOfLoss));
    assertThat(unavailableRanges()).isEmpty();
    assertThat(status(api).required("state").asString()).isEqualTo("active");
  }

  @ParameterizedTest
  @CsvSource({"FLIPPED_BIT, 15", "REMOVED, 20"})
  void copyHasAllOtherEventsAndIsReportedAsIncomplete(
      Damage damage, int endOfLoss, @TempDir Path copy) throws IOException {
    bucket.damageSegment(damage, topic, 10);

    Api.Response copied = api.post("/cluster/c1/backup?to=" + copy, "{}");

    copied.problem(422, "damaged_backup");
    assertThat(copied.text()).contains("incomplete", "offsets 10 to " + (endOfLoss - 1));
    String restore = "topics=t&as=copy&from=" + copy;
    assertThat(api.restore(restore, "{}").text()).contains("A restore with accept_loss");
    api.restore(restore + "&accept_loss=true", "{}").ok(201);
    assertThat(valuesOf(new TieredTopic(api, "copy").read("offset=0")))
        .isEqualTo(allEventsExcept(10, endOfLoss));
  }

  @Test
  void copyNeverStepsOverAnUnavailableSegment(@TempDir Path copy) {
    backUp(api, "").ok(200);
    String segment = "%s/0/%020d.log".formatted(topic.id(), 10);
    bucket.store.inject(
        Fault.UNAVAILABLE,
        request -> request.operation() == Operation.GET && request.key().contains(segment));

    ServiceError error =
        errorOf(() ->
            BackupCopier.copy(
                bucket.store,
                new DirectoryStore(copy),
                Optional.empty(),
                Optional.empty(),
                (_, _, _) -> {},
                _ -> {}));

    assertThat(error.code()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
    api.restore("topics=t&as=copy&accept_loss=true&from=" + copy, "{}")
        .problem(404, "backup_not_found");
  }

  @Test
  void eventsThatWereGivenUpAreListedAlthoughTheBackupFails() throws IOException {
    emptyBucket();
    backUp(api, "").problem(409, "backup_fenced");
    bucket.store.inject(
        Fault.UNAVAILABLE,
        request -> request.operation() == Operation.CREATE && request.key().contains("/snapshot/"));

    Api.Response response = backUp(api, "\"take_over\":true,\"accept_loss\":true");

    assertThat(response.text()).contains("bucket_unavailable", "offsets 0 to 29");
  }

  @Test
  void outageIsNotGivenUp() {
    bucket.store.inject(Fault.UNAVAILABLE);

    backUp(api, "\"accept_loss\":true").problem(503, "bucket_unavailable");

    bucket.store.heal();
    topic.awaitReadableFrom(0);
  }

  /** Without a lease, another server could restore the running cluster without force. */
  @Test
  void takeOverOfAnEmptiedBucketCreatesTheLeaseAgain() throws IOException {
    emptyBucket();
    backUp(api, "").problem(409, "backup_fenced");

    backUp(api, "\"take_over\":true,\"accept_loss\":true").ok(200);

    assertThat(api.get("/backup/c1/leases").ok(200).required("leases")).hasSize(1);
  }

  @Test
  void eventsThatSurviveTheLossOfTheBucketAreBackedUpAgain() throws IOException {
    emptyBucket();
    backUp(api, "\"accept_loss\":true").problem(409, "backup_fenced");
    assertThat(topic.sizes("remote_bytes")).allMatch(bytes -> bytes > 3000);
    assertThat(backUp(api, "\"take_over\":true").text()).contains("--accept-loss");

    JsonNode backup = backUp(api, "\"take_over\":true,\"accept_loss\":true").ok(200);

    assertThat(backup.required("lost").findValuesAsString("last_offset")).containsExactly("29");
    api.restore("topics=t&as=copy", "{}").ok(201);
    assertThat(valuesOf(new TieredTopic(api, "copy").read("offset=0")))
        .isEqualTo(range(CLOSED_EVENTS, EVENTS));
  }
}
