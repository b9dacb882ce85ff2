package io.ottla.kafka.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.fetch.ServedTopics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients learn when they ask for a coordinator. */
class FindCoordinatorTest {
  private static final byte TRANSACTION = 1;

  @TempDir private Path directory;

  /** librdkafka knows the versions up to 2, and gives up only at the first of these errors. */
  @Test
  void everyClientGivesUpTransactionsAtOnce() throws IOException {
    try (ServedTopics served = new ServedTopics(directory)) {
      for (int version = 1;
          version <= FindCoordinatorRequestData.HIGHEST_SUPPORTED_VERSION;
          version++) {
        var request = new FindCoordinatorRequestData().setKeyType(TRANSACTION);
        if (version < 4) {
          request.setKey("t");
        } else {
          request.setCoordinatorKeys(List.of("t"));
        }

        var answer =
            ServedTopics.body(
                new FindCoordinator().handle(served.call(version, request, 1)),
                FindCoordinatorResponseData.class);

        short code =
            version < 4 ? answer.errorCode() : answer.coordinators().getFirst().errorCode();
        String message =
            version < 4 ? answer.errorMessage() : answer.coordinators().getFirst().errorMessage();
        assertThat(Errors.forCode(code))
            .as("version %d", version)
            .isEqualTo(
                version < 4
                    ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                    : Errors.UNSUPPORTED_VERSION);
        assertThat(message).isEqualTo("transactions are not supported yet");
      }
    }
  }
}
