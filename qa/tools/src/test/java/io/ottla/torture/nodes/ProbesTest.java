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

/**
 * Tests stale read detection: one node acknowledges an event at offset 7, and the probes read that
 * offset from the other node.
 */
class ProbesTest {
  private static final String PUBLISH = "POST /events";
  private static final String READ = "GET /events?topic=probe&partition=2&offset=7&max_events=1";
  private static final int MIN_READS = 5;

  private final Findings findings = new Findings();
  @AutoClose private FakeServer leader;
  @AutoClose private FakeServer deposedLeader;

  @BeforeEach
  void startServers() throws IOException {
    leader =
        FakeServer.start()
            .stub(PUBLISH, 201, "{\"partition\":2,\"offset\":7}")
            .stub(READ, 200, "{\"events\":[{\"offset\":7}]}");
    deposedLeader = FakeServer.start().stub(PUBLISH, 503, "{}");
  }

  private void runProbes() {
    try (Probes _ = new Probes(List.of(leader.url(), deposedLeader.url()), findings)) {
      Awaitility.await()
          .until(() -> deposedLeader.requests().stream().filter(READ::equals).count() > MIN_READS);
    }
  }

  @Test
  void responseMissingEventAckedByAnotherNodeIsStale() {
    deposedLeader.stub(READ, 200, "{\"events\":[]}");

    runProbes();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.STALE_READ);
    assertThat(findings.lines()).allMatch(line -> line.contains("node 2 later returned"));
  }

  @Test
  void rejectionOfAckedOffsetAsBeyondTheEndIsStale() {
    deposedLeader.stub(READ, 422, "{\"code\":\"offset_beyond_end\"}");

    runProbes();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.STALE_READ);
  }

  @Test
  void responseFromNonLeaderMayOmitAckedEvent() {
    deposedLeader.stub(READ, 200, "{\"events\":[],\"from_leader\":false}");

    runProbes();

    assertThat(findings.isEmpty()).isTrue();
  }
}
