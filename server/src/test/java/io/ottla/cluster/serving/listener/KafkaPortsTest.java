package io.ottla.cluster.serving.listener;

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
            "0.0.0.0",
            List.of(AdvertisedAddress.parse(advertised)),
            OptionalInt.of(9092),
            List.of());

    assertThat(new KafkaPorts(address, firstPort, isMultiNode).desiredPort(5))
        .hasValue(expectedPort);
  }

  @ParameterizedTest
  @CsvSource({
    "29092=a, false, 29094, 29094",
    "29092=a:100, false, 29094, 102",
    "29092=a, true, 29094, 29094",
    "29092=a:100, true, 29092, 100"
  })
  void extraListenerBelongsToClusterWithDefaultPorts(
      String listener, boolean isMultiNode, int port, int advertisedPort) {
    var address =
        new KafkaAddress(
            "127.0.0.1",
            List.of(AdvertisedAddress.parse("b")),
            OptionalInt.of(9092),
            List.of(ExtraListener.parse(listener)));

    assertThat(new KafkaPorts(address, KafkaPorts.DEFAULT, isMultiNode).extraBindings(3))
        .containsExactly(new ExtraListener.Binding(29092, port, "a", advertisedPort));
    assertThat(new KafkaPorts(address, 9192, isMultiNode).extraBindings(3)).isEmpty();
  }
}
