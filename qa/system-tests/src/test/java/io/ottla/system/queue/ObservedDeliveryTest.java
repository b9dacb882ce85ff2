package io.ottla.system.queue;

import static io.ottla.system.queue.ObservedDelivery.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ObservedDeliveryTest {
  @Test
  void detectsEachKindOfViolation() {
    ObservedDelivery redelivery = new ObservedDelivery(0, 2, 50, 60, 60, 70);

    assertThat(violations(redelivery, new ObservedDelivery(0, 1, 10, 20, 55, NEVER))).isEmpty();
    assertThat(violations(redelivery, new ObservedDelivery(0, 1, 10, 20, 65, NEVER)))
        .startsWith("delivered while leased");
    assertThat(violations(redelivery, new ObservedDelivery(0, 1, 10, 20, 20, 40)))
        .startsWith("delivered after accept");
    assertThat(violations(redelivery, new ObservedDelivery(0, 2, 10, 20, 20, NEVER)))
        .startsWith("duplicate delivery count");
    assertThat(violations(new ObservedDelivery(0, 1, 10, 20, 20, NEVER)))
        .startsWith("never accepted");
  }

  private static String violations(ObservedDelivery... history) {
    return String.join("", ObservedDelivery.findViolations(List.of(history), 1));
  }
}
