package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DueTimeCheckerTest {
  private static final Instant DUE = Instant.parse("2026-01-01T00:00:00Z");

  private final Findings findings = new Findings();
  private final DueTimeChecker checker = new DueTimeChecker(findings);

  @Test
  void reportsEarlyAndLateJobs() {
    checker.expect("early", DUE, DUE);
    checker.expect("late", DUE, DUE);

    checker.onDelivery("early", DUE.minusSeconds(2));
    checker.onEmptyTake(DUE.plusSeconds(11));

    assertThat(findings.counts())
        .isEqualTo(Map.of(Anomaly.EARLY_DELIVERY, 1, Anomaly.LATE_DELIVERY, 1));
  }

  @Test
  void anOutageMakesNoJobLate() {
    checker.expect("job", DUE, DUE);

    checker.onAvailable(DUE.plusSeconds(60));
    checker.onEmptyTake(DUE.plusSeconds(61));
    checker.onDelivery("job", DUE.plusSeconds(62));

    assertThat(findings.lines()).isEmpty();
    assertThat(checker.checkedCount()).isOne();
  }
}
