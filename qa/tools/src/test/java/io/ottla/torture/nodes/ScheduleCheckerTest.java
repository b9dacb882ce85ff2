package io.ottla.torture.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import io.ottla.torture.nodes.ScheduleChecker.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The schedule is created during minute 10, so 10 may be its first time. 12, 14 and 16 are due. */
class ScheduleCheckerTest {
  private static final Instant NOW = minute(17);

  private final ScheduleChecker checker =
      new ScheduleChecker(
          "s", Duration.ofMinutes(2), minute(10).minusSeconds(1), minute(10).plusSeconds(1));

  @Test
  void acceptsEachTimeAsAnEventOrAsMissed() {
    assertThat(verify(event(12, 0), event(14, 0), event(16, 0))).isEmpty();
    assertThat(verify(event(12, 0), event(16, 1))).isEmpty();
    assertThat(verify(event(16, 3))).isEmpty();
  }

  @Test
  void detectsARepeatedTime() {
    assertThat(verify(event(12, 0), event(12, 0), event(16, 1)))
        .isEqualTo(Map.of(Anomaly.DUPLICATE, 1));
    assertThat(verify(event(12, 0), event(16, 2))).isEqualTo(Map.of(Anomaly.DUPLICATE, 1));
  }

  @Test
  void detectsALostTime() {
    assertThat(verify(event(16, 1))).isEqualTo(Map.of(Anomaly.LOST_WRITE, 1));
    assertThat(verify(event(12, 0), event(16, 0))).isEqualTo(Map.of(Anomaly.LOST_WRITE, 1));
    assertThat(verify(event(14, 1))).isEqualTo(Map.of(Anomaly.LOST_WRITE, 1));
    assertThat(verify()).isEqualTo(Map.of(Anomaly.LOST_WRITE, 3));
  }

  @Test
  void detectsATimeThatWasNotDue() {
    assertThat(verify(event(8, 0), event(16, 2))).isEqualTo(Map.of(Anomaly.PHANTOM, 1));
    assertThat(verify(event(13, 0), event(16, 2))).isEqualTo(Map.of(Anomaly.PHANTOM, 1));
    assertThat(verify(event(16, 2), event(18, 0))).isEqualTo(Map.of(Anomaly.EARLY_DELIVERY, 1));
  }

  private Map<Anomaly, Integer> verify(Event... events) {
    var findings = new Findings();
    checker.verify(List.of(events), NOW, NOW, findings);
    return findings.counts();
  }

  private static Event event(int minute, long missed) {
    return new Event(minute(minute), missed);
  }

  private static Instant minute(int minute) {
    return Instant.EPOCH.plus(Duration.ofMinutes(minute));
  }
}
