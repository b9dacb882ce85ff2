package io.ottla.compatibility.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests Spring Boot's topic declarations, transactions, listeners and retry topics. */
@ExtendWith(Deployment.Resolver.class)
class SpringBootIT {
  @Test
  void processesCommittedOrdersAndRetriesFailures(Deployment deployment) throws Exception {
    Endpoint ottla = deployment.endpoint();
    Path directory = deployment.newDirectory("spring-boot");
    String settings =
        """
        spring.kafka.bootstrap-servers=%s
        spring.kafka.consumer.group-id=shipping
        spring.kafka.consumer.auto-offset-reset=earliest
        spring.kafka.consumer.isolation-level=read-committed
        """
                .formatted(ottla.bootstrapServers())
            + ottla.clientSettings("spring.kafka.properties.");

    try (Program application =
        Program.startApplication(directory, "spring-boot", "ShippingApplication", settings)) {
      application.await(() -> assertThat(ottla.values("spring-orders-dlt")).isNotEmpty());
      application.await(() -> assertThat(ottla.values("spring-shipments")).contains("fails-once"));
    }

    assertThat(ottla.topicSettings("spring-orders"))
        .isEqualTo(Map.of("retention.ms", "604800000", "min.insync.replicas", "1"));
    assertThat(ottla.read("spring-orders", "isolation.level=read_uncommitted"))
        .map(ConsumerRecord::value)
        .containsExactly("rolled-back", "first", "second", "fails-once", "fails-always");
    assertThat(ottla.values("spring-shipments")).containsExactly("first", "second", "fails-once");
    assertThat(ottla.values("spring-orders-retry"))
        .containsExactly("fails-once", "fails-always", "fails-always");
    assertThat(ottla.values("spring-orders-dlt")).containsExactly("fails-always");
  }
}
