package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.server.SampleRequests.ApiCase;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class KafkaAttacksTest {
  @Test
  void everyApiHasAnAttack() {
    assertThat(KafkaAttacks.cases().stream().map(ApiCase::key))
        .as("add a new API to SampleRequests, or to KafkaAttacks if it requires no permission")
        .containsExactlyInAnyOrderElementsOf(
            TestKafkaServers.allApis().stream().<ApiKeys>map(Api::key).toList());
  }
}
