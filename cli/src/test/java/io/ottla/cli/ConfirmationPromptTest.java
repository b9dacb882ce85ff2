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
import org.junit.jupiter.params.provider.ValueSource;

class ConfirmationPromptTest {
  private static final String[][] DELETE_COMMANDS = {
    {"topic", "delete", "t"},
    {"topic", "delete-events", "t", "--all"},
    {"cluster", "delete", "c"},
    {"group", "delete", "g"}
  };

  private static final String LOSSY_PLAN =
      """
      {"changes":[{"action":"update","kind":"topic","name":"t",\
      "fields":[{"name":"retention_hours","data_loss":true}]}],"unchanged":0}\
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
    shell.server.stub("DELETE /topic/t", 204, "");
    shell.server.stub(
        "DELETE /topic/t/events?all=true", 200, "{\"topic\":\"t\",\"partitions\":[]}");
    shell.server.stub("DELETE /cluster/c", 204, "");
    shell.server.stub("DELETE /group/g", 204, "");
  }

  @Test
  void promptsBeforeDeletionOnTerminal() {
    for (String[] command : DELETE_COMMANDS) {
      Result declined = shell.runWithInput("012", "\n", command);
      assertThat(declined.exitCode()).isEqualTo(1);
      assertThat(declined.err()).contains("? [y/N] ", "ottla: nothing was changed");
    }
    assertThat(shell.server.received()).isEmpty();

    for (String[] command : DELETE_COMMANDS) {
      assertThat(shell.runWithInput("012", "y\n", command).exitCode()).isZero();
    }
    assertThat(shell.server.received()).hasSize(DELETE_COMMANDS.length);
  }

  @Test
  void skipsPromptWithYesOption() {
    assertThat(shell.run("topic", "delete", "t", "--yes").exitCode()).isZero();
    assertThat(shell.runWithInput("012", "", "topic", "delete", "t", "--yes").exitCode()).isZero();
    assertThat(shell.runWithInput("012", "", "topic", "delete", "t", "-y").err())
        .doesNotContain("?");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cluster delete c",
        "topic delete t --force",
        "topic delete-events t --all",
        "topic erase t k",
        "topic alter liked --retention 1h",
        "topic alter liked --retention-size 1GiB",
        "topic alter liked --cleanup-policy compact",
        "topic alter liked --config retention.ms=1",
        "group delete g",
        "group skip g -t t --partition 0 --offset 0",
        "offset delete -g g -t t",
        "offset reset -g g -t liked --to latest --execute",
        "transaction abort id",
        "transaction delete-id id",
        "producer delete anonymous",
        "queue delete q",
        "queue alter q --topics t --force",
        "queue clear-key q k",
        "job cancel q id",
        "job discard q id",
        "schedule delete s",
        "webhook delete w",
        "webhook alter w --topics t --force",
        "incoming-webhook delete w",
        "schema delete s --all --cluster c",
        "apply - --force",
        "node replace 2",
        "node recover-quorum --execute",
        "node recover-cells --execute",
        "token revoke t",
        "backup now --accept-loss --cluster c",
        "backup retire c holder",
        "backup delete c",
        "restore c --rewind --at 10m"
      })
  void withoutTerminalOnlyYesOptionIsConsent(String command) {
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC);
    shell.server.stub("GET /offset?group=g&topic=liked", 200, "{\"group\":\"g\",\"offsets\":[]}");
    shell.server.stub("GET /backup", 200, "{\"bucket\":\"b\",\"clusters\":[]}");
    shell.server.stub("POST /manifest", 200, LOSSY_PLAN);

    for (String terminals : List.of("", "12", "01")) {
      Result refused = shell.runWithInput(terminals, "y\n", command.split(" "));
      assertThat(refused.err()).contains("add --yes");
      assertThat(refused.exitCode()).isEqualTo(2);
    }
    assertThat(changes()).isEmpty();

    shell.run((command + " --yes").split(" "));
    assertThat(changes()).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topic alter liked --retention 30d --retention-size unlimited",
        "topic alter liked --retention 1h --cleanup-policy none",
        "topic alter liked --config delete.retention.ms=1",
        "queue alter q --topics t",
        "apply - --force"
      })
  void changeThatLosesNothingNeedsNoConsent(String command) {
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC);
    shell.server.stub("POST /manifest", 200, LOSSY_PLAN.replace("true", "false"));

    shell.run(command.split(" "));

    assertThat(changes()).hasSize(1);
  }

  private List<String> changes() {
    return shell.server.received().stream()
        .filter(request -> !request.body().contains("dry_run"))
        .map(FakeServer.RecordedRequest::request)
        .filter(line -> !line.startsWith("GET "))
        .toList();
  }

  @Test
  void promptsBeforeBrokerStopThatLosesQuorum() {
    String broker = "{\"id\":%d,\"host\":\"h\",\"port\":1,\"state\":\"%s\",\"directory\":\"d\"}";
    String cluster =
        "{\"cluster_id\":\"i\",\"name\":\"c\",\"num_brokers\":3,\"replication_factor\":3,"
            + "\"durability\":\"survives\",\"log_directory\":\"c\",\"partitions\":3,"
            + "\"retention_ms\":3600000,\"created_at\":\"x\",\"brokers\":["
            + broker.replace("%d", "1").replace("%s", "running")
            + ","
            + broker.replace("%d", "2").replace("%s", "running")
            + ","
            + broker.replace("%d", "3").replace("%s", "THIRD")
            + "],\"topics\":[{\"name\":\"t\",\"partition_details\":[{\"partition\":0,\"leader\":1,"
            + "\"replicas\":[1,2,3],\"start_offset\":0,\"end_offset\":0,\"last_stable_offset\":0}]}]}";
    shell.server.stub("GET /cluster/c", 200, cluster.replace("THIRD", "running"));
    shell.server.stub("GET /cluster/c", 200, cluster.replace("THIRD", "stopped"));
    shell.server.stub("POST /cluster/c/brokers/1/stop", 200, "{\"id\":1,\"state\":\"stopped\"}");

    Result keepsQuorum = shell.runWithInput("012", "", "broker", "stop", "c", "1");
    Result losesQuorum = shell.runWithInput("012", "n\n", "broker", "stop", "c", "1");
    Result nonInteractive = shell.runWithInput("", "", "broker", "stop", "c", "1");

    assertThat(keepsQuorum.exitCode()).isZero();
    assertThat(keepsQuorum.err()).isEmpty();
    assertThat(losesQuorum.exitCode()).isEqualTo(1);
    assertThat(losesQuorum.err()).contains("1 partitions of cluster c lose their majority");
    assertThat(nonInteractive.exitCode()).isEqualTo(2);
  }
}
