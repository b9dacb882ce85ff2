package io.ottla.cluster.serving.listener;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.listener.PortAllocator.ClusterPorts;
import io.ottla.platform.result.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class PortAllocatorTest {
  private static final KafkaAddress DEFAULT_ADDRESS =
      new KafkaAddress(
          "127.0.0.1",
          List.of(new AdvertisedAddress("127.0.0.1", OptionalInt.empty())),
          OptionalInt.of(9092),
          List.of());

  private static PortAllocator choice(
      KafkaAddress address, List<Integer> ownPorts, ClusterPorts... otherClusters) {
    return new PortAllocator(address, 3, List.of(1, 2, 3), ownPorts, List.of(otherClusters));
  }

  private static ClusterPorts otherCluster(int firstPort, int brokers) {
    return new ClusterPorts("other", brokers, new KafkaPorts(DEFAULT_ADDRESS, firstPort, false));
  }

  @Test
  void onlyTheDefaultClusterGetsDefaultPortsAndOnlyIfTheyAreUnused() {
    assertThat(choice(DEFAULT_ADDRESS, List.of()).defaultSetting(false)).isEqualTo(KafkaPorts.NONE);
    assertThat(choice(DEFAULT_ADDRESS, List.of()).defaultSetting(true))
        .isEqualTo(KafkaPorts.DEFAULT);
    assertThat(
            choice(DEFAULT_ADDRESS, List.of(), otherCluster(KafkaPorts.DEFAULT, 1))
                .defaultSetting(true))
        .isEqualTo(KafkaPorts.NONE);
    assertThat(choice(DEFAULT_ADDRESS, List.of(), otherCluster(9094, 1)).defaultSetting(true))
        .isEqualTo(KafkaPorts.NONE);
    assertThat(choice(DEFAULT_ADDRESS, List.of(), otherCluster(9095, 1)).defaultSetting(true))
        .isEqualTo(KafkaPorts.DEFAULT);
    assertThat(
            choice(TestDeployment.kafkaWithoutDefaultPort("127.0.0.1"), List.of())
                .defaultSetting(true))
        .isEqualTo(KafkaPorts.NONE);
  }

  @Test
  void rejectsPortsOfAnotherClusterAndNamesIt() {
    var error =
        errorOf(() -> choice(DEFAULT_ADDRESS, List.of(), otherCluster(9200, 2)).validate(9199));

    assertThat(error.code()).isEqualTo(ErrorCode.PORT_IN_USE);
    assertThat(error.detail()).contains("9199 to 9201").contains("other");
  }

  @Test
  void rejectsBoundPortUnlessClusterOwnsIt() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = Math.min(socket.getLocalPort(), KafkaPorts.MAX_PORT - 2);
      int boundPort = socket.getLocalPort();

      assertThat(errorOf(() -> choice(DEFAULT_ADDRESS, List.of()).validate(port)).detail())
          .contains("is in use");
      choice(DEFAULT_ADDRESS, List.of(port, port + 1, port + 2, boundPort)).validate(port);
    }
  }

  @Test
  void rejectsPortRangeAboveMaximum() {
    assertThat(errorOf(() -> choice(DEFAULT_ADDRESS, List.of()).validate(65_534)).code())
        .isEqualTo(ErrorCode.INVALID_REQUEST);
    choice(DEFAULT_ADDRESS, List.of()).validate(KafkaPorts.ANY);
    choice(DEFAULT_ADDRESS, List.of()).validate(KafkaPorts.NONE);
  }
}
