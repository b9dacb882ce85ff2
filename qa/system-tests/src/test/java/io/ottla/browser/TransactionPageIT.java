package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that an operator can use the console to find and abort an open transaction that blocks a
 * topic's consumers.
 */
class TransactionPageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  @Test
  void showsAndAbortsOpenTransaction() throws Exception {
    Api api = console.api();
    String bootstrapServers =
        api.post(
                "/cluster",
                Api.object().put("name", "held").put("num_brokers", 1).put("kafka_port", 0))
            .expect(201)
            .findValue("kafka_address")
            .asString();
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrapServers, "transactional.id", "stuck"),
            new StringSerializer(),
            new StringSerializer())) {
      api.post("/topic", Api.object().put("name", "bills").put("cluster", "held")).expect(201);
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("bills", "1")).get();
      console.open("topic/held/bills");
      console.click("Abort stuck");
      console.click("Abort transaction");
      assertThat(console.button("Abort transaction")).hasCount(0);
      assertThatThrownBy(producer::commitTransaction).isInstanceOf(ProducerFencedException.class);
    } finally {
      api.delete("/cluster/held").expect(204);
    }
  }
}
