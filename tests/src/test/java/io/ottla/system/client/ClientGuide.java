package io.ottla.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.client.Deserializer;
import io.ottla.client.Serializer;
import io.ottla.client.TopicPartition;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRebalanceListener;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OffsetAndTimestamp;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What docs/client.md shows: its code is quoted from here. */
@SuppressWarnings("FutureReturnValueIgnored") // the callbacks tell
final class ClientGuide {
  private ClientGuide() {}

  static void deadLetters(String url) {
    // docs/client.md: dead letters
    var config = ProducerConfig.builder(url).linger(Duration.ZERO).build();
    try (var producer = new OttlaProducer(config)) {
      var order = ProducerRecord.ofJson("orders", "u42", "{\"post\":99}");
      producer.send(
          order,
          (metadata, failure) -> {
            if (failure != null) {
              producer.send(ProducerRecord.of("orders.failed", order.key(), order.value()));
            }
          });
      producer.flush(); // a producer that closes takes no more records from callbacks
    }
    // docs/client.md: end
  }

  static void types(String url) {
    // docs/client.md: types
    Serializer<Instant> time = instant -> instant.toString().getBytes(UTF_8);
    try (var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
      var visits = producer.typed(Serializer.UTF8, time);
      visits.send("visits", "u42", Instant.now());
    }
    try (var consumer = new OttlaConsumer(ConsumerConfig.builder(url).group("types").build())) {
      consumer.subscribe("visits");
      var visits =
          consumer.typed(Deserializer.UTF8, bytes -> Instant.parse(new String(bytes, UTF_8)));
      for (var visit : visits.poll(Duration.ofSeconds(5))) {
        System.out.println(visit.key() + " came at " + visit.value());
      }
    }
    // docs/client.md: end
  }

  // docs/client.md: worker
  static void work(OttlaConsumer consumer) {
    Map<TopicPartition, Integer> counts = new HashMap<>();
    consumer.subscribe(
        List.of("orders"),
        new ConsumerRebalanceListener() {
          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            consumer.commitSync(); // the next owner starts here
            counts.keySet().removeAll(partitions);
          }

          @Override
          public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            partitions.forEach(partition -> counts.put(partition, 0));
          }
        });
    for (ConsumerRecord order : consumer) { // until consumer.wakeup(), which any thread may call
      counts.merge(order.topicPartition(), 1, Integer::sum);
      consumer.commitAsync();
    }
    consumer.close();
  }

  // docs/client.md: end

  static void replay(String url) {
    // docs/client.md: replay
    try (var consumer = new OttlaConsumer(ConsumerConfig.builder(url).build())) {
      List<TopicPartition> partitions = consumer.partitionsFor("orders");
      consumer.assign(partitions);
      Map<TopicPartition, Long> times = new HashMap<>();
      long anHourAgo = Instant.now().minusSeconds(3600).toEpochMilli();
      partitions.forEach(partition -> times.put(partition, anHourAgo));
      Map<TopicPartition, OffsetAndTimestamp> starts = consumer.offsetsForTimes(times);
      consumer.seekToEnd(); // of partitions that have nothing so new
      starts.forEach((partition, start) -> consumer.seek(partition, start.offset()));
      consumer.poll(Duration.ofSeconds(5)).forEach(System.out::println);
    }
    // docs/client.md: end
  }

  static void measure(String url) {
    // docs/client.md: metrics
    var config =
        ProducerConfig.builder(url)
            .requestListener(
                request -> {
                  if (request.duration().toMillis() > 100) {
                    System.out.println(request);
                  }
                })
            .build();
    try (var producer = new OttlaProducer(config)) {
      producer.send(ProducerRecord.ofJson("orders", "u42", "{\"post\":100}"));
      producer.flush();
      System.out.println(producer.metrics().recordsAppended() + " records appended");
    }
    // docs/client.md: end
  }
}
