package io.ottla.torture.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import io.ottla.torture.matrix.Ledger.Position;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LedgerTest {
  private static final Position FIRST = new Position(0, 0);
  private static final Position SECOND = new Position(0, 1);

  /** Returns the anomalies of a topic in which "a" was acknowledged at the first position. */
  private static Set<Anomaly> anomalies(Map<Position, String> stored) {
    Findings findings = new Findings();
    new Ledger(findings).compare("topic", Map.of("a", FIRST), stored);
    return findings.counts().keySet();
  }

  @Test
  void unacknowledgedEventMayBeStored() {
    assertThat(anomalies(Map.of(FIRST, "a", SECOND, "b"))).isEmpty();
  }

  @Test
  void detectsLostMovedAndDuplicatedEvents() {
    assertThat(anomalies(Map.of(FIRST, "b"))).containsExactly(Anomaly.LOST_WRITE);
    assertThat(anomalies(Map.of(SECOND, "a"))).containsExactly(Anomaly.INCONSISTENT_OFFSET);
    assertThat(anomalies(Map.of(FIRST, "a", SECOND, "a"))).containsExactly(Anomaly.DUPLICATE);
  }
}
