package io.ottla.compatibility;

import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A command-line wrapper around the Kafka Java client, so that tests can run it on another machine.
 *
 * <pre>
 * create SERVERS TOPIC PROPERTIES     creates a topic with default settings
 * read   SERVERS TOPICS PROPERTIES    prints topic, partition, offset and value of all records
 * </pre>
 */
final class JavaClient {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

  private JavaClient() {}

  public static void main(String[] arguments)
      throws IOException, InterruptedException, ExecutionException {
    Properties settings = new Properties();
    settings.load(new StringReader(arguments[3]));
    settings.setProperty("bootstrap.servers", arguments[1]);
    if (arguments[0].equals("create")) {
      try (Admin admin = Admin.create(settings)) {
        admin
            .createTopics(List.of(new NewTopic(arguments[2], Optional.empty(), Optional.empty())))
            .all()
            .get();
      }
    } else {
      read(settings, List.of(arguments[2].split(",")));
    }
  }

  private static void read(Properties settings, List<String> topics) {
    settings.setProperty("group.id", "java");
    settings.setProperty("auto.offset.reset", "earliest");
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(topics);
      while (consumer.assignment().isEmpty()) {
        print(consumer.poll(POLL_TIMEOUT));
      }
      for (var endOffset : consumer.endOffsets(consumer.assignment()).entrySet()) {
        while (consumer.position(endOffset.getKey()) < endOffset.getValue()) {
          print(consumer.poll(POLL_TIMEOUT));
        }
      }
    }
  }

  private static void print(ConsumerRecords<String, String> records) {
    for (var record : records) {
      System.out.println(
          record.topic() + " " + record.partition() + " " + record.offset() + " " + record.value());
    }
  }
}
