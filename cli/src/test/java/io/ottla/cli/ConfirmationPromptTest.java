package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.testkit.FakeServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfirmationPromptTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC);
    shell.server.stub("GET /offset?group=g&topic=liked", 200, "{\"group\":\"g\",\"offsets\":[]}");
  }

  private void stubPlan(String request, String kind, boolean needsForce) {
    String plan =
        """
        {"plan":{"cluster":"main","action":"do it","consequences":[{"kind":"%s","count":7,"message":"Seven are at stake."}],\
        "needs_force":%s,"confirmation":"seven"}}\
        """
            .formatted(kind, needsForce);
    shell.server.stub(request + "?*", 200, plan);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cluster delete c | DELETE /cluster/c
          topic delete t --force | DELETE /topic/t
          topic delete-events t --all | DELETE /topic/t/events
          topic erase t k | POST /topic/t/erasures
          topic alter t --retention 1h | PATCH /topic/t
          broker stop c 1 | POST /cluster/c/brokers/1/stop
          group delete g | DELETE /group/g
          group skip g -t t --partition 0 --offset 0 | POST /group/g/skip
          offset delete -g g -t t | DELETE /offset
          offset reset -g g -t liked --to latest --execute | POST /offset
          transaction abort id | DELETE /transaction/id
          queue delete q | DELETE /queue/q
          queue alter q --topics t --force | PATCH /queue/q
          queue clear-key q k | POST /queue/q/clear-key
          job cancel q id | POST /queue/q/cancel
          job discard q id | POST /queue/q/discard
          job redrive q --all | POST /queue/q/redrive
          webhook delete w | DELETE /webhook/w
          webhook alter w --topics t --force | PATCH /webhook/w
          apply - --force | POST /manifest
          token revoke t | DELETE /token/t
          backup now --accept-loss --cluster c | POST /cluster/c/backup
          backup retire c holder | DELETE /backup/c/leases/holder
          backup delete c | DELETE /backup/c
          node replace 2 | POST /node/2/replace
          """)
  void promptShowsThePlanAndLimitsTheRequestToIt(String command, String request) {
    stubPlan(request, "retention_shortened", false);

    assertOnlyYesIsConsentWithoutTerminal(command);
    shell.run((command + " --dry-run").split(" "));
    Result declined = shell.runWithInput("012", "\n", command.split(" "));

    assertThat(declined.exitCode()).isEqualTo(1);
    assertThat(declined.err())
        .contains("Seven are at stake.\ndo it in cluster main? [y/N] ", "nothing was changed");
    assertThat(changes()).isEmpty();
    // A manifest on standard input leaves none for the answer.
    if (!command.startsWith("apply")) {
      shell.runWithInput("012", "y\n", command.split(" "));
      assertThat(changes())
          .singleElement()
          .asString()
          .startsWith(request)
          .contains("confirm=seven");
    }
    assertThat(shell.runWithInput("012", "", (command + " --yes").split(" ")).err())
        .doesNotContain("[y/N]");
    assertThat(changes().getLast()).startsWith(request).doesNotContain("confirm");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "transaction delete-id id",
        "producer delete anonymous",
        "schedule delete s",
        "incoming-webhook delete w",
        "schema delete s --all --cluster c",
        "node recover-quorum --execute",
        "node recover-cells --execute",
        "restore c --rewind --at 10m"
      })
  void commandWithoutAPlanAsksToo(String command) {
    assertOnlyYesIsConsentWithoutTerminal(command);

    shell.run((command + " --yes").split(" "));

    assertThat(changes()).isNotEmpty();
  }

  private void assertOnlyYesIsConsentWithoutTerminal(String command) {
    for (String terminals : List.of("", "12", "01")) {
      Result refused = shell.runWithInput(terminals, "y\n", command.split(" "));

      assertThat(refused.err()).contains("add --yes");
      assertThat(refused.exitCode()).isEqualTo(2);
    }
    assertThat(changes()).isEmpty();
  }

  @Test
  void dryRunPrintsThePlanAndSucceedsEvenWithYes() {
    stubPlan("DELETE /topic/t", "jobs_removed", true);

    Result text = shell.run("topic", "delete", "t", "--dry-run", "--yes");
    Result json = shell.run("topic", "delete", "t", "--dry-run", "--json");

    assertThat(text.exitCode()).isZero();
    assertThat(text.out()).isEqualTo("Seven are at stake.\n");
    assertThat(text.err()).contains("would do it in cluster main, which requires --force");
    assertThat(json.out()).startsWith("{\"plan\":{\"cluster\":\"main\"");
    assertThat(changes()).isEmpty();
  }

  @Test
  void answerDoesNotReplaceForce() {
    stubPlan("DELETE /topic/t", "jobs_removed", true);

    Result result = shell.runWithInput("012", "y\n", "topic", "delete", "t");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("Seven are at stake.", "add --force");
    assertThat(changes()).isEmpty();
  }

  @Test
  void changeThatLosesNothingAsksOnlyOnATerminal() {
    stubPlan("PATCH /topic/t", "keys_moved", false);
    String[] command = {"topic", "alter", "t", "--partitions", "6"};

    assertThat(shell.runWithInput("012", "n\n", command).err()).contains("[y/N]");
    assertThat(changes()).isEmpty();
    shell.run(command);
    assertThat(changes()).containsExactly("PATCH /topic/t?confirm=seven");
  }

  private List<String> changes() {
    return shell.server.received().stream()
        .filter(request -> !(request.request() + request.body()).contains("dry_run"))
        .map(FakeServer.RecordedRequest::request)
        .filter(line -> !line.startsWith("GET "))
        .toList();
  }
}
