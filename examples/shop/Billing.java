import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.time.Duration;

/** Publishes one invoice for each order. Multiple instances share the partitions. */
class Billing {
  public static void main(String[] args) {
    String url = System.getenv("OTTLA_URL");
    var config =
        ConsumerConfig.builder(url)
            .group("billing")
            .clientId("billing-" + ProcessHandle.current().pid())
            .autoCommit(false)
            .sessionTimeout(Duration.ofSeconds(5))
            .build();
    try (var orders = new OttlaConsumer(config);
        var invoices = new OttlaProducer(ProducerConfig.builder(url).build())) {
      orders.subscribe("orders");
      while (true) {
        for (var order : orders.poll(Duration.ofSeconds(1))) {
          // An order may be redelivered after a crash. The id prevents a second invoice.
          var invoice = ProducerRecord.ofJson("invoices", order.keyText(), order.valueText());
          invoices.send(invoice.withId("invoice-" + order.keyText())).join();
        }
        orders.commitAsync();
      }
    }
  }
}
