package io.ottla.torture.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.FakeServer;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One node has acked the event at offset 7. The other one is asked for it. */
class ProbesTest {
  private static final String PUBLISH = "POST /events";
  private static final String READ = "GET /events?topic=probe&partition=2&offset=7&max_events=1";
  private static final int ENOUGH_READS = 5;

  private final Findings findings = new Findings();
  @AutoClose private FakeServer leading;
  @AutoClose private FakeServer deposed;

  @BeforeEach
  void oneAcks() throws IOException {
    leading =
        FakeServer.start()
            .stub(PUBLISH, 201, "{\"partition\":2,\"offset\":7}")
            .stub(READ, 200, "{\"events\":[{\"offset\":7}]}");
    deposed = FakeServer.start().stub(PUBLISH, 503, "{}");
  }

  private void probe() {
    try (Probes _ = new Probes(List.of(leading.url(), deposed.url()), findings)) {
      Awaitility.await()
          .until(() -> deposed.requests().stream().filter(READ::equals).count() > ENOUGH_READS);
    }
  }

  @Test
  void anAnswerWithoutAnEventThatAnotherNodeHasAckedIsStale() {
    deposed.stub(READ, 200, "{\"events\":[]}");

    probe();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.STALE_READ);
    assertThat(findings.lines()).allMatch(line -> line.contains("node 2 answered"));
  }

  @Test
  void anAnswerThatNoLeaderHasGivenMayLackIt() {
    deposed.stub(READ, 200, "{\"events\":[],\"leader\":false}");

    probe();

    assertThat(findings.isEmpty()).isTrue();
  }
}
