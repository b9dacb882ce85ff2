package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.junit.jupiter.api.Test;

class KafkaAuditTest {
  @Test
  void authorizationFailureTakesPrecedenceOverOtherErrors() {
    var response = new DeleteTopicsResponseData();
    for (Errors error :
        List.of(
            Errors.NONE,
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.UNKNOWN_TOPIC_ID)) {
      response
          .responses()
          .add(new DeletableTopicResult().setName(error.name()).setErrorCode(error.code()));
    }

    assertThat(KafkaAudit.primaryError(new DeleteTopicsResponse(response)))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
  }
}
