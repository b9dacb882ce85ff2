package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.Incidents;
import io.ottla.testkit.TmpfsDisk;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Cures each of the {@link Incidents} with the CLI alone, starting from {@code ottla status}. The
 * tests share a server, and leave it without problems.
 */
@Tag("soak")
@Execution(ExecutionMode.SAME_THREAD)
class IncidentsIT {
  private static final String PROMPT = "  $ ottla ";

  private static TmpfsDisk disk;
  private static ServerProcess server;
  private static Api api;
  private static CliProcess cli;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException, InterruptedException {
    disk =
        TmpfsDisk.mount(directory.resolve("data"), Incidents.SMALL_DISK_BYTES)
            .orElseGet(() -> abort("cannot mount a tmpfs"));
    server = CliProcess.startServer(directory);
    api = new Api(server.url());
    cli = CliProcess.forServer(server, directory);
  }

  @AfterAll
  static void stop() throws IOException {
    try (TmpfsDisk _ = disk;
        ServerProcess _ = server;
        Api _ = api) {
      // Closes those that were opened, in reverse order.
    }
  }

  @Test
  void poisonMessageIsCuredBySkippingIt() throws IOException, InterruptedException {
    Set<String> remaining = Incidents.publishPoisonMessage(api);
    assertThatIllegalArgumentException().isThrownBy(() -> consumeOrders(api.url(), remaining));

    assertThat(run("status"))
        .contains("is blocked at offset 2 of partition 1 of topic checkouts.")
        .contains("$ ottla group describe --cluster main payments");
    String skip = "group skip --cluster=main --topic=checkouts --partition=1 --offset=2 -- ";
    assertThat(run("group describe --cluster main payments"))
        .contains("the amount is not a number", "$ ottla " + skip + "payments");
    run(skip.replace(" -- ", " --yes -- ") + "payments");

    consumeOrders(api.url(), remaining);
    awaitNoProblems();
  }

  @Test
  void retriesOfAQueueAndAWebhookAreRunAfterAnOutage() throws IOException, InterruptedException {
    try (FakeServer endpoint = FakeServer.start()) {
      Incidents.leaveRetries(api, endpoint);

      List<String> ofWebhook = commandsFor("info: Webhook \"partner\" has 12 retrying jobs");
      List<String> ofQueue = commandsFor("info: Queue \"shipping\" has 12 retrying jobs");
      assertThat(run(ofWebhook.getFirst())).containsPattern(Incidents.RETRIES + " .*500");
      assertThat(run(ofQueue.getFirst())).containsPattern(Incidents.RETRIES + " +warehouse");
      run(ofWebhook.getLast(), "--yes");
      run(ofQueue.getLast(), "--yes");

      assertThat(Incidents.work(api, "shipping", Incidents.RETRIES)).doesNotHaveDuplicates();
      await()
          .until(() ->
              api.get("/webhook/partner").expect(200).get("accepted").asInt() == Incidents.RETRIES);
      awaitNoProblems();
    }
  }

  @Test
  void deadLettersOfOneCauseAreRedrivenAndTheOthersDiscarded()
      throws IOException, InterruptedException {
    Incidents.leaveDeadLetters(api);

    List<String> commands = commandsFor("warning: Queue \"mails\" has 5 dead letters, most with ");
    assertThat(run(commands.getFirst()))
        .containsPattern("3 +" + Incidents.TEMPORARY_ERROR)
        .containsPattern("2 +" + Incidents.PERMANENT_ERROR);
    assertThat(Api.parse(run(commands.getLast(), "--dry-run", "--json")).get("count").asInt())
        .isEqualTo(5);
    run("job redrive mails --yes --error", Incidents.TEMPORARY_ERROR);
    assertThat(Incidents.work(api, "mails", 3))
        .containsExactlyInAnyOrder("user 0", "user 2", "user 4");

    assertThat(run("status")).contains("has 2 dead letters with \"invalid address\".");
    run("job discard mails --yes --error", Incidents.PERMANENT_ERROR);
    awaitNoProblems();
  }

  @Test
  void fullDiskIsCuredByDeletingEvents() throws IOException, InterruptedException {
    Incidents.fillDisk(api);

    List<String> commands =
        commandsFor("error: Cluster main rejects new events, because a disk is full. Since 2");
    assertThat(run(commands.getFirst()))
        .contains("JOURNALS", "topic delete-events")
        .containsPattern("debug-logs +main +\\S+ MiB");
    assertThat(run("topic list")).containsPattern("debug-logs .* MiB");
    assertThat(cli.run("topic", "alter", "debug-logs", "--retention", "1h", "--yes").err())
        .contains("once its newest event has expired");
    assertThat(run("topic alter debug-logs --retention-size 1MiB --yes"))
        .contains("The limit deletes only whole segments");
    run("topic delete-events debug-logs --all --yes");

    awaitNoProblems();
    Incidents.publish(api, Incidents.LARGE_TOPIC, "after").expect(201);
  }

  /** Waits until {@code ottla status} has a line that starts so, and returns its commands. */
  private static List<String> commandsFor(String problem) {
    String status = await().until(() -> run("status"), text -> text.contains("\n" + problem));
    return status
        .lines()
        .dropWhile(line -> !line.startsWith(problem))
        .skip(2) // the summary and the remedy
        .takeWhile(line -> line.startsWith(PROMPT))
        .map(line -> line.substring(PROMPT.length()))
        .toList();
  }

  private static void awaitNoProblems() {
    await().untilAsserted(() -> assertThat(run("status")).contains("No problems."));
  }

  /**
   * Runs a command that must succeed, and returns its output. Further arguments may have spaces.
   */
  private static String run(String command, String... furtherArguments) throws IOException {
    CliProcess.Result result =
        cli.run(
            Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(furtherArguments))
                .toArray(String[]::new));
    assertThat(result.exitCode()).as(result.err()).isZero();
    return String.join("\n", result.lines());
  }

  /** Runs a consumer of the group {@code payments} until it fails or no order remains. */
  private static void consumeOrders(URI url, Set<String> remaining) {
    var config = ConsumerConfig.builder(url.toString()).group("payments").build();
    try (var consumer = new OttlaConsumer(config)) {
      consumer.subscribe(Incidents.ORDERS_TOPIC);
      consumer.run(record -> {
        Incidents.processOrder(record.valueText());
        remaining.remove(record.valueText());
        if (remaining.isEmpty()) {
          consumer.wakeup();
        }
      });
    }
  }
}
