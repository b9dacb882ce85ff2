package io.ottla.cluster.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaPortsTest {
  @ParameterizedTest
  @CsvSource({
    "host:30095, true,  9092, 9092",
    "host,       true,  9092, 9096",
    "host:30095, true,  9192, 9196",
    "host:30095, false, 9092, 9096"
  })
  void onlyTheMappedPortOfANodeIsIndependentOfItsId(
      String advertised, boolean isMultiNode, int firstPort, int expectedPort) {
    KafkaAddress address =
        new KafkaAddress(
            "0.0.0.0", List.of(AdvertisedAddress.parse(advertised)), OptionalInt.of(9092));

    assertThat(new KafkaPorts(address, firstPort, isMultiNode).desiredPort(5))
        .hasValue(expectedPort);
  }
}
