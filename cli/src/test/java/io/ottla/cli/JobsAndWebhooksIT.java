package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cli.CliProcess.Result;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands for filters, jobs, workers, webhooks and transactions against one server. */
@Tag("merge")
class JobsAndWebhooksIT {
  private static final String TRACEPARENT = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";
  private static final Map<String, String> TRACE =
      Map.of("TRACEPARENT", TRACEPARENT, "TRACESTATE", "v=1");

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @TempDir static Path directory;
  private static CliProcess cli;

  @BeforeAll
  static void connect() {
    cli = CliProcess.forServer(SERVER.process(), directory);
  }

  @Test
  void filterSelectsEventsAndAGroupCommitsPastTheOthers() throws IOException {
    run("topic create numbers");
    pipe("{\"n\":1}\n{\"n\":2}\n{\"n\":\"x\"}\n{\"n\":0}\n", "produce numbers");

    for (String options : List.of("", " --group large")) {
      Result result = attempt("", "consume numbers --filter value.n>1" + options);

      assertThat(result.lines()).containsExactly("{\"n\":2}");
      assertThat(result.exitCode()).isOne();
      assertThat(result.err()).contains("the filter failed on 1 event");
    }
    assertThat(run("offset show -g large -t numbers --json")).contains("\"committed\":4");
  }

  @Test
  void limitsAreSetShownAndRemoved() throws IOException {
    createQueue(
        "paced",
        "--rate-limit 100/1m --max-in-flight 4 --priorities paced=-2 --fair --max-per-key 3");

    assertThat(run("queue describe paced"))
        .containsSubsequence("100/60000ms", "max in flight", "paced=-2", "fair", "max per key");
    assertThat(attempt("", "queue alter paced --rate-limit 100").err()).contains("such as 10/1s");
    assertThat(
            run(
                "queue alter paced --rate-limit unlimited --max-in-flight unlimited --no-fair"
                    + " --max-per-key unlimited --priorities paced=0"))
        .doesNotContain("rate limit", "max in flight", "priority", "fair", "max per key");
  }

  @Test
  void filterThatRemovesJobsNeedsForce() throws IOException {
    createQueue("narrowed", "--filter value>0");
    pipe("1\n2\n", "produce narrowed");

    assertThat(attempt("", "queue alter narrowed --filter value>1").err())
        .contains("would remove 1 unfinished job", "--force");
    run("queue alter narrowed --filter value>1 --force --yes");

    awaitOutput("queue describe narrowed --json", "\"filtered\":1");
  }

  @Test
  void invalidFilterIsReportedEvenIfTheTopicIsEmpty() throws IOException {
    run("topic create empty");

    assertThat(attempt("", "consume empty --filter key=1").err())
        .contains("column", "invalid_filter");
  }

  @Test
  void scheduleThatIsRunNowGivesAWorkerOneJob() throws IOException {
    createQueue("reports", "");
    pipe("schedules: [{name: leap-day, topic: reports, cron: '0 0 29 2 *', value: 1}]", "apply -");

    assertThat(run("schedule alter leap-day --paused --value [2]")).contains("paused");
    assertThat(run("export")).contains("leap-day");
    run("schedule run-now leap-day");
    Path report = directory.resolve("report");
    run("work reports --stop-when-idle -- dd status=none of=" + report);

    assertThat(report).hasContent("[2]");
    run("schedule delete --yes leap-day");
    assertThat(run("schedule list")).doesNotContain("leap-day");
  }

  @Test
  void reminderIsListedRescheduledAndCancelledByItsId() throws IOException {
    createQueue("reminders", "");
    for (int i = 0; i < 2; i++) {
      pipe("ada:1\n".repeat(101), "produce reminders -k : --id r --delay 24h");
    }

    assertThat(run("job list reminders scheduled --limit 1000"))
        .hasLineCount(102)
        .contains("r#101 ada");
    assertThat(attempt("", "job list reminders scheduled").err()).contains("--limit");
    run("job reschedule reminders r --delay 1h");
    run("job cancel --yes reminders r");
    run("job run-now reminders --topic reminders --partition 0 --offset 1");

    assertThat(run("job describe reminders r"))
        .contains("rescheduled")
        .containsPattern("OUTCOME\\s+cancelled");
    awaitOutput("job list reminders ready --json", "\"ottla-id\":\"r#2\"");
    assertThat(attempt("", "job cancel --yes reminders unknown").exitCode()).isEqualTo(3);
  }

  @Test
  void textOfAKeyWithASchemaIdIsNotReportedAsCleared() throws IOException {
    createQueue("avro-keyed", "--order key");
    pipe("\0\0\0\0\1\6bob:1\n".repeat(2), "produce avro-keyed -k : --delay 24h");
    awaitOutput("queue describe avro-keyed", "AAAAAAEGYm9i (base64) 1 avro-keyed 0 0");

    assertThat(attempt("", "queue clear-key --yes avro-keyed bob").err()).contains("schema id");
    run("queue clear-key --yes avro-keyed AAAAAAEGYm9i --base64");

    assertThat(run("job list avro-keyed dead")).hasLineCount(3);
  }

  @Test
  void blockedKeyIsShownAndCleared() throws IOException {
    createQueue("keyed", "--order key --filter value>0");
    pipe("ada:1\nada:2\nada:0\n", "produce keyed -k : --delay 24h");
    awaitOutput("queue describe keyed", "ada 1 keyed 0 0");

    run("queue clear-key --yes keyed ada");

    assertThat(run("job list keyed dead")).hasLineCount(3);
    assertThat(run("queue list")).contains("keyed c1 dead_letters");
    assertThat(run("job list keyed dead --by-error")).contains("2 its key was cleared");
    assertThat(run("job discard keyed --key ada --error cleared --dry-run --json"))
        .contains("\"count\":2");
    assertThat(run("job discard --yes keyed --filter value>1 --json")).contains("\"count\":1");
    assertThat(run("job list keyed --state dead --key ada")).hasLineCount(2);
    assertThat(run("queue alter keyed --filter= --json")).contains("\"filter\":null");
  }

  @Test
  void commandReceivesTheEventAndCanPostponeIt() throws Exception {
    createQueue("postponed", "--max-deliveries 1 --lease 10m");
    pipe("ada:1\n", "produce postponed -k : --id p -H color=red");
    Path output = directory.resolve("postponed");

    work(
        "postponed",
        "--json --postpone 1h",
        "{ env; cat; } >\"$0\"; exit 75",
        () ->
            assertThat(run("job describe postponed p --json")).contains("\"type\":\"postponed\""));

    assertThat(Files.readString(output))
        .contains("OTTLA_KEY=ada\n", "OTTLA_ID=p\n", "TRACEPARENT=" + TRACEPARENT, "TRACESTATE=v=1")
        .containsPattern("OTTLA_HEADERS=.*\"color\":\"red\"")
        .contains("\"key\":\"ada\",\"value\":1");
  }

  @Test
  void timeLimitEndsACommandThatIgnoresItsInputAndSigterm() throws Exception {
    createQueue("limited", "--time-limit 1s --retry-backoff 0s");
    pipe("x".repeat(500_000) + "\n", "produce limited");
    Path pids = Files.createFile(directory.resolve("limited"));

    work(
        "limited",
        "",
        "[ -s \"$0\" ] && exit; trap '' TERM; echo $$ >\"$0\"; exec sleep 600",
        () -> assertThat(pids).isNotEmptyFile());

    long pid = Long.parseLong(Files.readString(pids).strip());
    eventually(() -> assertThat(ProcessHandle.of(pid)).isEmpty());
  }

  @Test
  void webhookIsCreatedTestedResentAndDeleted() throws IOException {
    run("topic create hooked");
    try (FakeServer endpoint = FakeServer.start()) {
      endpoint.stub("POST /ok", 200, "thanks").stub("POST /bad", 400, "first\nsecond");
      assertThat(
              run(
                  "webhook create hook hooked --no-restricted --filter key=='ada' -H X-Key=s3cret"
                      + " --endpoint "
                      + endpoint.url()
                      + "/ok"))
          .contains("whsec_");
      pipe("ada:1\nbob:2\n", "produce hooked -k : --id h");
      awaitOutput("webhook attempts hook --id h", "thanks");

      assertThat(run("webhook resend hook --since 0 --dry-run --json")).contains("\"count\":1");
      assertThat(run("queue resend hook --since 0 --filter false --json")).contains("\"count\":0");
      assertThat(run("webhook resend hook --since 0 --json")).contains("\"count\":1");
      awaitOutput("webhook describe hook --json", "\"accepted\":2");
      assertThat(run("webhook resend hook --partition 0 --offset 0 --json"))
          .contains("\"count\":1");
      assertThat(run("webhook describe hook")).doesNotContain("whsec_", "s3cret");
      assertThat(run("webhook describe hook --with-secrets")).contains("whsec_", "s3cret");
      run("webhook test hook");

      assertThat(
              run(
                  "webhook alter hook --paused --no-headers --json --endpoint "
                      + endpoint.url()
                      + "/bad"))
          .doesNotContain("s3cret");
      Result failed = attempt("", "webhook test hook");
      assertThat(failed.exitCode()).isEqualTo(1);
      assertThat(failed.lines().getLast()).contains("400", "first second");
      assertThat(run("webhook list --state paused")).contains("hook c1 paused");
      run("webhook delete --yes --force hook");
      assertThat(attempt("", "webhook describe hook").exitCode()).isEqualTo(3);
    }
  }

  @Test
  void resendContinuesAtItsCursorWhenTheQueueHasSpaceAgain() throws IOException {
    try (FakeServer full = FakeServer.start()) {
      String resend = "POST /webhook/hook/resend";
      full.stub(resend, 200, "{\"count\":1000,\"pending\":0,\"next_cursor\":\"a-1000\"}")
          .stub(
              resend, 429, "{\"code\":\"too_many_queues\",\"detail\":\"full\",\"retriable\":false}")
          .stub(resend, 200, "{\"count\":5,\"pending\":0,\"next_cursor\":null}");

      assertThat(run("webhook resend hook --since 0 --json --url " + full.url()))
          .contains("\"count\":1005");
    }
  }

  @Test
  void transactionStoresAllLinesOnceOrNone() throws IOException {
    run("topic create debits");
    run("topic create credits");
    String lines = "{\"topic\":\"debits\",\"value\":1.50}\n{\"topic\":\"credits\",\"value\":2}\n";

    assertThat(
            attempt(lines + "{\"topic\":\"missing\",\"value\":3}", "transaction publish")
                .exitCode())
        .isEqualTo(3);
    assertThat(attempt(lines + "{\"value\":3}", "transaction publish").err()).contains("line 3");
    pipe(lines, "transaction publish --idempotency-key t1");
    var otherTrace = Map.of("TRACEPARENT", TRACEPARENT.replace('a', 'c'));
    Result retry =
        cli.runWithText(lines, otherTrace, "transaction", "publish", "--idempotency-key", "t1");

    assertThat(retry.err()).contains("already committed");
    eventually(() -> assertThat(run("consume debits")).isEqualTo("1.50\n"));
    awaitOutput("consume credits --json", TRACEPARENT);
  }

  /** Verifies the recipe for optimistic concurrency in docs/applications/recipes.md. */
  @Test
  void exactlyOneConcurrentWriterAppendsAVersion() throws Exception {
    run("topic create accounts");
    List<FutureTask<Result>> writers = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      String line = "a7:{\"command\":" + i + "}\n";
      writers.add(inBackground(() -> attempt(line, "produce accounts -k : --id a7/12")));
    }

    List<Result> results = new ArrayList<>();
    for (FutureTask<Result> writer : writers) {
      results.add(writer.get());
    }

    assertThat(results).filteredOn(result -> result.err().contains("id_reused")).hasSize(7);
    assertThat(run("consume accounts")).hasLineCount(1);
  }

  private static void createQueue(String name, String options) throws IOException {
    run("topic create " + name);
    run("queue create %s %s %s".formatted(name, name, options));
  }

  /**
   * Runs a worker until the assertion holds, and stops it by deleting the queue. The script's
   * {@code $0} is a file with the queue's name.
   */
  private static void work(String queue, String options, String script, ThrowingRunnable until)
      throws Exception {
    List<String> arguments = new ArrayList<>(List.of(("work " + queue + " " + options).split(" ")));
    arguments.addAll(List.of("--", "sh", "-c", script, directory.resolve(queue).toString()));
    FutureTask<Result> worker = inBackground(() -> cli.run(arguments.toArray(String[]::new)));
    try {
      eventually(until);
    } finally {
      run("queue delete --yes --force " + queue);
    }
    assertThat(worker.get(HangTimeout.SECONDS, TimeUnit.SECONDS).err()).contains("queue_not_found");
  }

  private static FutureTask<Result> inBackground(Callable<Result> command) {
    var task = new FutureTask<>(command);
    Thread.startVirtualThread(task);
    return task;
  }

  private static void awaitOutput(String command, String expected) {
    eventually(() -> assertThat(run(command)).contains(expected));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }

  private static String run(String command) throws IOException {
    return pipe("", command);
  }

  /** Returns the output of a command that must succeed, without the padding of tables. */
  private static String pipe(String stdin, String command) throws IOException {
    Result result = attempt(stdin, command);
    assertThat(result.exitCode()).as(result.err()).isZero();
    return Files.readString(result.out()).replaceAll(" +", " ");
  }

  private static Result attempt(String stdin, String command) throws IOException {
    return cli.runWithText(stdin, TRACE, command.split(" "));
  }
}
