package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FeatureCommandsTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void startHalfUpgraded() throws IOException {
    shell = new Shell();
    shell.server.stub(
        "GET /feature",
        200,
        """
        {"level":1,"available_level":1,"nodes":[{"id":1,"version":"2.0","max_level":2},
        {"id":2,"version":"1.0","max_level":1},{"id":3,"version":null,"max_level":null}]}
        """);
  }

  @Test
  void listsTheVersionOfEachNode() {
    assertThat(shell.run("feature", "list").out())
        .containsSubsequence("feature level 1", "2.0", "1.0", "unreachable");
  }

  @Test
  void upgradeRequestsTheLevelOfTheNewestNode() {
    shell.server.stub(
        "POST /feature/upgrade", 200, "{\"level\":2,\"available_level\":2,\"nodes\":[]}");

    assertThat(shell.run("feature", "upgrade", "--yes").out()).contains("feature level 2");
    assertThat(shell.server.received().getLast().body()).isEqualTo("{\"level\":2}");
  }
}
