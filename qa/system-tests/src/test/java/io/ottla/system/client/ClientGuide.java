package io.ottla.system.client;

import io.ottla.client.ServerAddress;
import io.ottla.client.admin.JobSelector;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.time.Duration;
import java.util.List;

/**
 * The code examples of {@code docs/applications/java.md}. {@link JavaExampleTest} checks that the
 * marked blocks match the guide.
 */
final class ClientGuide {
  private ClientGuide() {}

  static void create(String url) {
    // docs/applications/java.md: create
    try (var admin = new OttlaAdmin(url)) {
      admin.createTopic(null, "web-orders", Settings.NONE.with("partitions", 3));
    }
    // docs/applications/java.md: end
  }

  static void publish(String url) {
    // docs/applications/java.md: publish
    try (var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
      var order = ProducerRecord.ofJson("web-orders", "u42", "{\"total\":99}").withId("o-77");
      var stored = producer.send(order).join();
      System.out.println(stored.offset() + ", repeated: " + stored.repeated());
    }
    // docs/applications/java.md: end
  }

  static void consume(String url) {
    // docs/applications/java.md: work
    var config = ConsumerConfig.builder(url).group("shipping").clientId("web-1").autoCommit(false);
    try (var consumer = new OttlaConsumer(config.build())) {
      consumer.subscribe("web-orders");
      for (var order : consumer.poll(Duration.ofSeconds(5))) {
        System.out.println(order.keyText() + " " + order.valueText());
      }
      consumer.commitSync();
    }
    // docs/applications/java.md: end
  }

  static void replay(String url) {
    // docs/applications/java.md: replay
    try (var reader = new OttlaReader(ServerAddress.of(url))) {
      var request = new ReadRequest(null, "web-orders", 500, 1_000_000, Duration.ZERO);
      var page = reader.read(request, 0, "earliest");
      System.out.println(page.records() + ", continue at " + page.nextOffset());
    }
    // docs/applications/java.md: end
  }

  static void cancel(String url) {
    // docs/applications/java.md: cancel
    try (var admin = new OttlaAdmin(url);
        var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
      admin.createTopic(null, "renewals", Settings.NONE);
      var byKey = Settings.NONE.with("order", "key");
      admin.createQueue(null, "renewal-mails", List.of("renewals"), byKey);
      var reminder = ProducerRecord.ofJson("renewals", "u42", "{}").withId("renewal-u42");
      producer.send(reminder.withDelay(Duration.ofDays(3))).join();
      admin.jobs(null).cancel("renewal-mails", JobSelector.id("renewal-u42"));
    }
    // docs/applications/java.md: end
  }
}
