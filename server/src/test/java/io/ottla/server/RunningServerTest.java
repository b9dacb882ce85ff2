package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RunningServerTest {
  /** An error that escaped would end the main thread only, and leave a deaf process behind. */
  @Test
  void aStopThatCannotStartAThreadStillGivesAnExitCode() {
    int code =
        RunningServer.stop(
            () -> {
              throw new OutOfMemoryError("unable to create native thread");
            });

    assertThat(code).isEqualTo(1);
  }
}
