package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LimitCommandsTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void listsHoldersAndUnavailableGroups() {
    shell.server.stub(
        "GET /limits",
        200,
        """
        {"limits":[{"kind":"producers","raft_group":0,"usage":{"used":8,"limit":9,"unit":"count"},
        "largest_holders":[{"name":"token:app","used":7}]}],"unavailable_raft_groups":[2]}
        """);

    assertThat(shell.run("limits", "list").out())
        .containsSubsequence("producers", "8", "9", "token:app=7", "group 2 is not listed");
  }

  @Test
  void deletesOnlyIdleProducersByDefault() {
    shell.server.stub("DELETE /producer?owner=anonymous&idle_ms=600000", 200, "{\"deleted\":3}");

    assertThat(shell.run("producer", "delete", "--yes", "anonymous").err())
        .startsWith("deleted 3 HTTP producers");
  }
}
