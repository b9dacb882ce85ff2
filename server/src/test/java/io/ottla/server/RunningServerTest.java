package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RunningServerTest {
  /** An uncaught error would terminate only the main thread and leave an unresponsive process. */
  @Test
  void stopReturnsExitCodeEvenIfThreadCannotStart() {
    int exitCode =
        RunningServer.stop(() -> {
          throw new OutOfMemoryError("unable to create native thread");
        });

    assertThat(exitCode).isEqualTo(1);
  }
}
