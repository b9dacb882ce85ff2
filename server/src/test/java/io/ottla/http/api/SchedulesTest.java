package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.schedule.Scheduler;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests schedules on a server with three data groups, whose wall clock moves only when told to. */
@Tag("merge")
class SchedulesTest {
  private static final String HOURLY = "'cron':'0 * * * *','topic':'t','value':1";
  private static final String NEEDS_A =
      "{\"schemaType\":\"JSON\",\"schema\":\"{\\\"type\\\":\\\"object\\\",\\\"required\\\":[\\\"a\\\"]}\"}";

  private final AtomicReference<Instant> now = new AtomicReference<>(at("00:10"));
  private final InstantSource clock = now::get;

  @TempDir private Path directory;
  private EmbeddedDeployment server;
  private Api api;

  @BeforeEach
  void start() throws IOException {
    open("data");
    send("POST /cluster {'name':'c','num_brokers':3}").ok(201);
    send("POST /topic {'name':'t','partitions':3}").ok(201);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void eventHasTheDefinitionAndItsTimeAndTheDescriptionHasItsPosition() {
    JsonNode created =
        send("POST /schedule {'name':'s','cron':'30 2 * * *','time_zone':'Europe/Berlin',"
                + "'topic':'t','key':'k','value':{'a':[1.50,{'b':'é'}]},'headers':{'h':'v'}}")
            .ok(201);
    assertThat(created.required("next_times").values())
        .map(time -> Instant.parse(time.asString()))
        .containsExactly(
            at("01:30"), at("01:30").plusSeconds(86_400), at("01:30").plusSeconds(172_800));
    assertThat(created.required("last_event").isNull()).isTrue();

    setClock("01:30");

    JsonNode last = awaitLastEvent("s", "01:30");
    Api.Response read = read(last);
    assertThat(read.text())
        .contains("\"key\":\"k\"", "{\"a\":[1.50,{\"b\":\"é\"}]}", "\"h\":\"v\"")
        .contains("\"ottla-schedule\":\"s\"", "\"ottla-missed\":\"0\"")
        .contains("\"ottla-scheduled-at\":\"2027-01-01T01:30:00Z\"");
    assertThat(api.get("/metrics").text())
        .contains("ottla_topic_published_events_total{cluster=\"c\",topic=\"t\"} 1");
  }

  @Test
  void sameDefinitionChangesNothingAlsoFromSeveralClientsAtOnce() {
    var requests =
        Stream.generate(() ->
                CompletableFuture.supplyAsync(
                    () -> create("s", HOURLY).status(), Thread::startVirtualThread))
            .limit(4)
            .toList();

    assertThat(requests).map(CompletableFuture::join).containsExactlyInAnyOrder(201, 200, 200, 200);
    send("PATCH /schedule/s {'paused':true}").ok(200);
    assertThat(create("s", HOURLY).ok(200).required("paused").asBoolean()).isTrue();
    create("s", HOURLY + ",'key':'k'").problem(409, "schedule_exists");
    create("s", HOURLY + ",'time_zone':'Asia/Tokyo'").problem(409, "schedule_exists");
  }

  @Test
  void sameScheduleMayBeSpelledDifferently() {
    String fields = "'topic':'t','cron':'%s','value':%s";
    JsonNode created = create("s", fields.formatted("@daily", "{'a': 1.0, 'b': 'é'}")).ok(201);
    String yaml = "schedules: [{name: s, cron: '0  0 * * ?', value: '{\"b\":\"é\",\"a\":1}'}]";

    assertThat(created.required("cron").asString()).isEqualTo("0 0 * * *");
    create("s", fields.formatted("0\\t0 * * *", "{'b':'\\u00e9','a':1}")).ok(200);
    assertThat(apply(yaml).ok(200).required("changes")).isEmpty();
    assertThat(
            create("s", fields.formatted("@daily", "{'a':1.00000000000000000001,'b':'é'}")).text())
        .contains("schedule_exists", "another value");
    assertThat(create("s", fields.formatted("@hourly", "{'a':1,'b':'é'}")).text())
        .contains("schedule_exists", "another cron");
  }

  @Test
  void scheduleThatCouldNeverPublishIsRejected() {
    send("POST /topic {'name':'compacted','cleanup_policy':'compact'}").ok(201);
    createValidatingTopic();
    String event = ",'topic':'t','value':1";

    create("s", "'cron':'0 0 30 2 *'" + event).invalid("cron");
    create("s", "'cron':'* 2 8-14 3 */7','time_zone':'America/New_York'" + event).invalid("cron");
    create("s", "'cron':'@reboot'" + event).invalid("cron");
    create("s", HOURLY + ",'time_zone':'Mars/Olympus'").invalid("time_zone");
    create("s", HOURLY + ",'headers':{'ottla-id':'1'}").invalid("headers");
    create("s", HOURLY.replace("'t'", "'none'")).problem(404, "topic_not_found");
    create("s", HOURLY.replace("'t'", "'compacted'")).problem(422, "key_required");
    create("s", HOURLY.replace("'t'", "'valid'")).problem(422, "schema_violation");
    create("s", HOURLY + ",'key':'" + "k".repeat(17_000) + "'").problem(413, "record_too_large");
    assertThat(api.get("/schedule").ok(200).required("schedules")).isEmpty();
  }

  /** Each takes six bytes in JSON, so one owner could make every listing too large to be sent. */
  @Test
  void controlCharactersAreRejected() {
    create("s", HOURLY + ",'key':'\\b'").invalid("key");
    create("s", HOURLY + ",'headers':{'h':'\\b'}").invalid("headers");
    create("s", HOURLY + ",'headers':{'\\b':'v'}").invalid("headers");
  }

  @Test
  void oneEventStandsForADowntimeAndNoneIsRepeatedAfterARestartOrAStepBack() throws IOException {
    create("s", HOURLY).ok(201);
    setClock("01:00");
    awaitLastEvent("s", "01:00");

    server.close();
    now.set(at("05:20"));
    open("data");
    assertThat(awaitLastEvent("s", "05:00").required("missed").asInt()).isEqualTo(3);
    setClock("02:30");
    JsonNode described = api.get("/schedule/s").ok(200);
    assertThat(described.required("error").asString()).contains("clock was set back");
    assertThat(Instant.parse(described.at("/next_times/0").asString())).isEqualTo(at("06:00"));
    send("PATCH /schedule/s {'key':'other'}").ok(200);
    send("PATCH /topic/t {'partitions':5}").ok(200);
    setClock("06:00");

    awaitLastEvent("s", "06:00");
    assertThat(times("t")).containsExactly("01:00+0", "05:00+3", "06:00+0");
  }

  @Test
  void pauseDropsItsTimesAndAManualRunChangesNone() {
    create("s", HOURLY).ok(201);
    send("PATCH /schedule/s {'paused':true}").ok(200);
    setClock("03:30");

    JsonNode run = send("POST /schedule/s/run {}").ok(200);
    assertThat(api.get("/schedule/s").ok(200).required("last_event")).isEqualTo(run);
    assertThat(read(run).text()).contains("2027-01-01T03:30:00Z");
    send("PATCH /schedule/s {'paused':false}").ok(200);
    setClock("04:00");

    awaitLastEvent("s", "04:00");
    assertThat(times("t")).containsExactly("03:30+0", "04:00+0");
  }

  @Test
  void manualRunWithAnIdempotencyKeyPublishesOnce() {
    create("s", HOURLY).ok(201);

    for (String key : List.of("first", "first", "second")) {
      api.post("/schedule/s/run", new byte[0], "Idempotency-Key", key).ok(200);
    }

    assertThat(times("t")).hasSize(2);
  }

  @Test
  void failingSchedulesAreProblemsDelayNoOtherAndKeepTheirTimesThroughAChange() {
    createValidatingTopic();
    List.of("gone", "fenced").forEach(name -> send("POST /topic {'name':'" + name + "'}").ok(201));
    for (String topic : List.of("gone", "fenced", "t")) {
      create(topic, HOURLY.replace("'t'", "'" + topic + "'")).ok(201);
    }
    create("valid", "'cron':'0 * * * *','topic':'valid','value':{'a':1}").ok(201);
    assertThat(problems()).isEmpty();
    api.delete("/topic/gone").ok(204);
    send("PUT /registry/c/config/valid-value {'compatibility':'NONE'}").ok(200);
    api.post("/registry/c/subjects/valid-value/versions", NEEDS_A.replace("\"a\\", "\"b\\"))
        .ok(200);
    fenceAppends("fenced", true);

    setClock("02:30");

    awaitLastEvent("t", "02:00");
    assertThat(problems()).containsExactly("fenced", "gone", "valid");
    MetricsPage.awaitProblem("schedule_failing", api, "gone");
    assertThat(api.get("/schedule/gone").ok(200).required("error").asString())
        .isEqualTo("topic gone does not exist");
    assertThat(api.get("/schedule/valid").ok(200).required("error").asString()).contains("'b'");

    fenceAppends("fenced", false);
    send("PATCH /schedule/gone {'cron':'0 12 * * *'}").ok(200);
    send("POST /topic {'name':'gone'}").ok(201);
    send("PATCH /schedule/valid {'value':{'b':1}}").ok(200);
    for (String name : List.of("fenced", "gone", "valid")) {
      awaitLastEvent(name, "02:00");
      assertThat(times(name)).containsExactly("02:00+1");
    }
    assertThat(problems()).isEmpty();
  }

  @Test
  void timeZoneOfANewerServerFailsOnlyItsOwnSchedule() {
    var period = new Schedule.Period("0 * * * *", "Mars/Olympus", 0, Long.MAX_VALUE);
    var foreign =
        new Schedule(
            UUID.randomUUID(),
            "a",
            Owner.ANONYMOUS,
            "t",
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            false,
            List.of(period));
    server
        .deployment()
        .clusters()
        .getFirst()
        .submit(
            new MetadataCommand.ReplaceSchedule("a", Optional.empty(), Optional.of(foreign)),
            HangTimeout.DURATION);
    create("s", HOURLY).ok(201);

    setClock("01:00");

    awaitLastEvent("s", "01:00");
    assertThat(problems()).containsExactly("a");
    assertThat(send("PATCH /schedule/a {'time_zone':'UTC'}").ok(200).required("next_times"))
        .hasSize(3);
  }

  @Test
  void competingTasksPublishEachTimeOnceWithItsPosition() {
    var deployment = server.deployment();
    var services = server.services();
    IntStream.range(0, 30).forEach(i -> create("s" + i, HOURLY + ",'key':'" + i + "'").ok(201));
    try (var transactions =
            new TransactionCoordinators(deployment, services.allocateProducerId(Permissions.ALL));
        var second =
            new Scheduler(deployment, services.produceEvents(Permissions.ALL), transactions)) {
      second.start();

      for (String time : List.of("01:00", "02:00", "03:00", "04:00")) {
        setClock(time);
        for (int i = 0; i < 30; i++) {
          assertThat(read(awaitLastEvent("s" + i, time)).text())
              .contains("\"ottla-schedule\":\"s" + i + "\"", time);
        }
      }
    }

    assertThat(times("t")).hasSize(120).allMatch(time -> time.endsWith("+0"));
  }

  @Test
  void deletedScheduleLeavesNoProgressAndItsNameStartsAfresh() {
    create("s", HOURLY).ok(201);
    setClock("01:00");
    awaitLastEvent("s", "01:00");

    api.delete("/schedule/s").ok(204);

    var coordinator = server.deployment().clusters().getFirst().dataGroup(ScheduleProgress.GROUP);
    await()
        .until(() ->
            coordinator
                .localLeader()
                .filter(leader -> leader.transactions().schedules().ids().isEmpty())
                .isPresent());
    assertThat(create("s", HOURLY).ok(201).required("last_event").isNull()).isTrue();
  }

  @Test
  void restoreContinuesFromTheRestorePointAndADrillIsPaused() throws IOException {
    create("s", HOURLY).ok(201);
    setClock("01:00");
    awaitLastEvent("s", "01:00");
    TestBackup backup = TestBackup.create(api, "c", directory);
    setClock("03:00");
    awaitLastEvent("s", "03:00");

    server.close();
    open("drill");
    backup.restore(api, "drill=true").ok(201);
    assertThat(api.get("/schedule/s").ok(200).required("paused").asBoolean()).isTrue();
    assertThat(times("t")).containsExactly("01:00+0");

    server.close();
    open("restored");
    backup.restore(api, "").ok(201);
    awaitLastEvent("s", "03:00");
    assertThat(times("t")).containsExactly("01:00+0", "03:00+1");
  }

  @Test
  void safeModePublishesNothingUntilItEnds() throws IOException {
    // A server in safe mode has the system's clock, by which this schedule is overdue.
    now.set(Instant.parse("2020-01-01T00:10:00Z"));
    create("s", HOURLY).ok(201);
    server.close();

    server =
        EmbeddedDeployment.openInSafeMode(
            directory.resolve("data"), EmbeddedDeployment.settings(Duration.ofHours(1)));
    await().until(() -> server.api().get("/health/ready?scope=node").status() == 200);
    assertThat(server.api().get("/schedule/s").ok(200).toString())
        .contains("safe mode", "\"last_event\":null");
    server.close();

    now.set(at("01:00"));
    open("data");
    awaitLastEvent("s", "01:00");
    assertThat(times("t")).hasSize(1);
  }

  @Test
  void manifestIsValidatedAsAWholeAndItsExportChangesNothing() {
    String manifest =
        """
        schemas: [{subject: jobs-value, type: JSON, schema: '{"type":"object","required":["a"]}'}]
        topics: [{name: jobs, configs: {schema.validation: plain}}]
        schedules:
          - {name: s, cron: 0 * * * *, topic: jobs, key: 7, value: '{"a": 1}', headers: {h: v}}
        """;

    apply(manifest.replace("{\"a\": 1}", "{}")).problem(422, "schema_violation");
    apply(manifest.replace("'{\"a\": 1}'", "{a: 1}")).invalid("value");
    // It would publish tombstones.
    apply(manifest.replace("value: '{\"a\": 1}', ", "")).invalid("value");
    api.get("/topic/jobs").problem(404, "topic_not_found");
    assertThat(apply(manifest).ok(200).findValuesAsString("kind")).contains("schedule");
    send("PATCH /schedule/s {'paused':true}").ok(200);

    assertThat(apply(manifest).ok(200).required("changes")).isEmpty();
    String exported = api.get("/manifest").ok(200).required("yaml").asString();
    assertThat(exported).contains("schedules:", "0 * * * *");
    assertThat(apply(exported).ok(200).required("changes")).isEmpty();
    assertThat(api.get("/schedule/s").text()).contains("{\"a\": 1}", "\"paused\":true");
  }

  private void open(String name) throws IOException {
    server = EmbeddedDeployment.open(directory.resolve(name), clock);
    api = server.api();
    await().until(() -> api.get("/health/ready").status() == 200);
  }

  private static Instant at(String time) {
    return Instant.parse("2027-01-01T" + time + ":00Z");
  }

  /** Also wakes the task, which would otherwise notice the step within a minute. */
  private void setClock(String time) {
    now.set(at(time));
    server.deployment().controlPlaneTracker().markActive();
  }

  private void createValidatingTopic() {
    api.post("/registry/c/subjects/valid-value/versions", NEEDS_A).ok(200);
    send("POST /topic {'name':'valid','configs':{'schema.validation':'plain'}}").ok(201);
  }

  private void fenceAppends(String topic, boolean isFenced) {
    var cluster = server.deployment().clusters().getFirst();
    var fence =
        new DataCommand.FenceAppends(cluster.view().topic(topic).orElseThrow().id(), isFenced);
    cluster.dataGroup(ScheduleProgress.GROUP).execute(List.of(fence));
  }

  private Api.Response create(String name, String fields) {
    return send("POST /schedule {'name':'" + name + "'," + fields + "}");
  }

  private Api.Response apply(String yaml) {
    return api.post("/manifest", JsonMapper.shared().writeValueAsString(Map.of("yaml", yaml)));
  }

  private Api.Response send(String request) {
    String[] parts = request.split(" ", 3);
    return api.send(parts[0], parts[1], parts[2].replace('\'', '"'));
  }

  private List<String> problems() {
    return api.get("/problems?type=schedule").ok(200).findValuesAsString("name");
  }

  private JsonNode awaitLastEvent(String name, String time) {
    return await()
        .pollDelay(Duration.ZERO)
        .until(
            () -> api.get("/schedule/" + name).ok(200).required("last_event"),
            last ->
                !last.isNull()
                    && Instant.parse(last.get("scheduled_at").asString()).equals(at(time)));
  }

  private Api.Response read(JsonNode position) {
    return api.get(
        "/events?topic=%s&partition=%s&offset=%s&max_events=1"
            .formatted(
                position.get("topic").asString(),
                position.get("partition"),
                position.get("offset")));
  }

  /** Returns the time and the missed count of each event in a topic, sorted. */
  private List<String> times(String topic) {
    return api
        .get("/events?from=earliest&max_events=1000&topic=" + topic)
        .ok(200)
        .findValues("headers")
        .stream()
        .map(headers ->
            headers.get("ottla-scheduled-at").asString().substring(11, 16)
                + "+"
                + headers.get("ottla-missed").asString())
        .sorted()
        .toList();
  }
}
