package io.ottla.cluster.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.listener.PortChoice.Taken;
import io.ottla.platform.result.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class PortChoiceTest {
  private static final KafkaAddress USUAL =
      new KafkaAddress("127.0.0.1", "127.0.0.1", OptionalInt.of(9092));

  private static PortChoice choice(KafkaAddress address, List<Integer> own, Taken... others) {
    return new PortChoice(address, 3, List.of(1, 2, 3), own, List.of(others));
  }

  private static Taken taken(int first, int brokers) {
    return new Taken("other", brokers, new KafkaPorts(USUAL, first));
  }

  @Test
  void onlyTheFirstClusterGetsTheUsualPorts() {
    assertThat(choice(USUAL, List.of()).unasked()).isEqualTo(KafkaPorts.USUAL);
    assertThat(choice(USUAL, List.of(), taken(KafkaPorts.USUAL, 1)).unasked())
        .isEqualTo(KafkaPorts.NONE);
    assertThat(choice(USUAL, List.of(), taken(9094, 1)).unasked()).isEqualTo(KafkaPorts.NONE);
    assertThat(choice(USUAL, List.of(), taken(9095, 1)).unasked()).isEqualTo(KafkaPorts.USUAL);
    assertThat(choice(KafkaAddress.withoutUsualPort("127.0.0.1"), List.of()).unasked())
        .isEqualTo(KafkaPorts.NONE);
  }

  @Test
  void refusesThePortsOfAnotherClusterAndNamesIt() {
    var refusal = choice(USUAL, List.of(), taken(9200, 2)).refusalOf(9199).orElseThrow();

    assertThat(refusal.code()).isEqualTo(ErrorCode.PORT_IN_USE);
    assertThat(refusal.detail()).contains("9199 to 9201").contains("other");
  }

  @Test
  void refusesThePortOfAnotherProgramButNotItsOwn() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = Math.min(socket.getLocalPort(), KafkaPorts.HIGHEST - 2);
      int taken = socket.getLocalPort();

      assertThat(choice(USUAL, List.of()).refusalOf(port).orElseThrow().detail())
          .contains("is in use");
      assertThat(choice(USUAL, List.of(port, port + 1, port + 2, taken)).refusalOf(port)).isEmpty();
    }
  }

  @Test
  void refusesPortsBeyondTheHighest() {
    assertThat(choice(USUAL, List.of()).refusalOf(65_534).orElseThrow().code())
        .isEqualTo(ErrorCode.INVALID_REQUEST);
    assertThat(choice(USUAL, List.of()).refusalOf(KafkaPorts.ANY)).isEmpty();
    assertThat(choice(USUAL, List.of()).refusalOf(KafkaPorts.NONE)).isEmpty();
  }
}
