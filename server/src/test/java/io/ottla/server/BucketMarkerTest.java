package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a server does not lose its backup together with a setting. */
class BucketMarkerTest {
  @Test
  void directoryThatHasHadABucketStartsWithoutOneOnlyAfterItWasTurnedOff(
      @TempDir Path data, @TempDir Path bucket) throws Exception {
    InProcessServer.start(data, "--bucket=" + bucket).close();

    assertThatThrownBy(() -> InProcessServer.start(data).close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("--bucket off");

    InProcessServer.start(data, "--bucket=off").close();
    InProcessServer.start(data).close();
  }
}
