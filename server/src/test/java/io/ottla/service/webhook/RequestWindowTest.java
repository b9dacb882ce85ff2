package io.ottla.service.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.DeliverySettings;
import io.ottla.state.metadata.DeliverySettings.RateLimit;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.queue.RetryPolicy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestWindowTest {
  private static final QueueSettings DEFAULTS = Webhooks.DEFAULT_SETTINGS;

  private final RequestWindow window = new RequestWindow();

  @ParameterizedTest
  @CsvSource({"0, 1, 199", "0, 60, 3", "0, 300, 0", "128, 50, 51", "128, 1, 872"})
  void takesAheadWhatStartsWithinTwentyMilliseconds(int maxInFlight, int requestMs, int ahead) {
    respondAfter(requestMs);

    assertThat(window.wantedAhead(limitedTo(maxInFlight), false)).isBetween(ahead, ahead + 1);
  }

  @Test
  void takesNothingAheadBeforeTheFirstResponseOrWhileTheBreakerIsOpen() {
    assertThat(window.wantedAhead(DEFAULTS, false)).isZero();
    respondAfter(1);

    assertThat(window.wantedAhead(DEFAULTS, true)).isZero();
    assertThat(window.freeSlots(DEFAULTS, true)).isOne();
  }

  @Test
  void takesNothingAheadWhereThatWouldChangeDeliveries() {
    respondAfter(1);

    assertThat(
            Stream.of(
                DEFAULTS.withRetry(new RetryPolicy(2, 0, 0)),
                DEFAULTS.withDelivery(
                    new DeliverySettings(
                        Optional.of(new RateLimit(9, 1000)), 0, Map.of(), false, 0)),
                DEFAULTS.withDelivery(
                    new DeliverySettings(Optional.empty(), 0, Map.of("a", 1), false, 0)),
                DEFAULTS.withDelivery(
                    new DeliverySettings(Optional.empty(), 0, Map.of(), true, 1))))
        .allMatch(settings -> window.wantedAhead(settings, false) == 0);
  }

  @Test
  void largeBodiesLimitWhatItHolds() {
    respondAfter(1);
    window.onTaken(20_000);
    assertThat(window.freeSlots(DEFAULTS, false) + window.wantedAhead(DEFAULTS, false))
        .isEqualTo(51);

    window.onTaken(300_000);
    assertThat(window.freeSlots(DEFAULTS, false)).isZero();
    window.onTaken(800_000);
    assertThat(window.freeSlots(DEFAULTS, false) + window.wantedAhead(DEFAULTS, false)).isZero();
    assertThat(window.freeSlots(limitedTo(128), false)).isEqualTo(125);
  }

  private void respondAfter(int requestMs) {
    for (int i = 0; i < 200; i++) {
      window.onResponse(Duration.ofMillis(requestMs));
    }
  }

  private static QueueSettings limitedTo(int maxInFlight) {
    return DEFAULTS.withDelivery(
        new DeliverySettings(Optional.empty(), maxInFlight, Map.of(), false, 0));
  }
}
