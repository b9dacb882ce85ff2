package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeRecoverQuorumCommandTest {
  private static final String REPORT =
      """
      {"executed":%s,"survivors":[1,4],"lost":[2,3],"voters":[1,2,4],"warnings":["check tokens"]}
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void dryRunPrintsTheWarningsAndTheCommandToRun() {
    shell.server.stub("POST /quorum/recover", 200, REPORT.formatted(false));

    var result = shell.run("node", "recover-quorum");

    assertThat(result.out()).contains("warning: check tokens");
    assertThat(result.err()).contains("node recover-quorum --lost 2,3 --execute");
    assertThat(shell.server.received().getFirst().body()).contains("\"execute\":false");
  }

  @Test
  void sendsTheConfirmedNodes() {
    shell.server.stub("POST /quorum/recover", 200, REPORT.formatted(true));

    var result = shell.run("node", "recover-quorum", "--lost", "2,3", "--execute", "--yes");

    assertThat(result.err()).contains("recovered the controller quorum");
    assertThat(shell.server.received().getFirst().body())
        .contains("{\"lost\":[2,3],\"execute\":true}");
  }
}
