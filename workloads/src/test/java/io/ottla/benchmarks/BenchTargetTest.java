package io.ottla.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.FakeServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class BenchTargetTest {
  @Test
  void deletesClusterAfterFailedMeasurement() throws IOException {
    try (FakeServer server = FakeServer.start()) {
      server.stub("POST /cluster", 201, "{}");
      BenchTarget target =
          CommandLine.populateCommand(new BenchTarget(), "--url", server.url().toString());

      assertThatThrownBy(() ->
              target.run(_ -> {
                throw new IOException("no response");
              }))
          .hasMessage("no response");

      assertThat(server.requests()).last().asString().startsWith("DELETE /cluster/bench-");
    }
  }
}
