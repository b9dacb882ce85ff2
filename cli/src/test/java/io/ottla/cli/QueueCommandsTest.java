package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QueueCommandsTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void alterRequiresAtLeastOneSetting() {
    Result result = shell.run("queue", "alter", "billing");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }
}
