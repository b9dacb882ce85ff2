package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.api.ReplicationSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three machines with the times of production, which are slower than these times expect. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
class SlowLinksTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;

  /** Starts the machines again behind slow cables, so that they have no connection yet. */
  private Machines start(Duration hello, Duration answer) throws IOException {
    Machines machines =
        new Machines(directory, ReplicationSettings.production(), Duration.ofSeconds(3));
    machines.awaitPreferredLeader();
    Awaitility.await()
        .until(
            () ->
                Machines.ALL.stream()
                    .allMatch(id -> machines.machine(id).broker.status(Machines.GROUP).upToDate()));
    for (int id : Machines.ALL) {
      machines.crash(id);
      Machines.ALL.forEach(other -> machines.cable(id, other).slow(hello, answer));
    }
    for (int id : Machines.ALL) {
      machines.start(id, true);
    }
    return machines;
  }

  private static void assertElectsAndKeepsALeader(Machines machines) throws Exception {
    Awaitility.await().atMost(PATIENCE).until(() -> machines.ledBy(1).isPresent());
    Optional<Leadership> elected = machines.ledBy(1);

    for (String payload : new String[] {"one", "two", "three"}) {
      var round =
          machines
              .machine(1)
              .network
              .group(Machines.GROUP)
              .submit(elected.orElseThrow().term(), Machines.bytes(payload));
      assertThat(Machines.soon(round)).isInstanceOf(RoundOutcome.Applied.class);
    }

    assertThat(machines.awaitAgreement()).containsExactly("one", "two", "three");
    assertThat(machines.ledBy(1)).isEqualTo(elected);
    assertThat(machines.failures).isEmpty();
  }

  @Test
  void aLeaderIsElectedAndKeptThoughEachHandshakeTakesLongerThanAnElection() throws Exception {
    try (Machines machines = start(Duration.ofSeconds(3), Duration.ZERO)) {
      assertElectsAndKeepsALeader(machines);
    }
  }

  @Test
  void aLeaderIsElectedAndKeptThoughEachAnswerTakesLongerThanAnElection() throws Exception {
    try (Machines machines = start(Duration.ofMillis(1_500), Duration.ofMillis(1_500))) {
      assertElectsAndKeepsALeader(machines);
    }
  }
}
