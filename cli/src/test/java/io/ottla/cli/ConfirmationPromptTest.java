package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConfirmationPromptTest {
  private static final String[][] DELETE_COMMANDS = {
    {"topic", "delete", "t"},
    {"topic", "delete-events", "t", "--all"},
    {"cluster", "delete", "c"},
    {"group", "delete", "g"}
  };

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
  void skipsPromptWhenNonInteractiveOrWithYesOption() {
    for (String[] command : DELETE_COMMANDS) {
      assertThat(shell.runWithInput("1", "", command).err()).doesNotContain("?");
      assertThat(shell.runWithInput("12", "", command).exitCode()).isZero();
    }
    assertThat(shell.runWithInput("012", "", "topic", "delete", "t", "--yes").exitCode()).isZero();
    assertThat(shell.runWithInput("012", "", "topic", "delete", "t", "-y").err())
        .doesNotContain("?");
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
    assertThat(nonInteractive.exitCode()).isZero();
  }
}
