package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Observation.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Consumes jobs with {@code read_committed}, and commits their offsets in Kafka transactions. One
 * step is the lifetime of one consumer, which is replaced after any failure.
 */
final class KafkaProcessor implements Client {
  private static final Subscriber GROUP = Subscriber.KAFKA_GROUP;
  private static final Duration THINK_TIME = Duration.ofSeconds(1);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(15);

  private final ClientContext context;
  private final TransactionalProducer producer;
  private final Map<String, Object> config;

  KafkaProcessor(ClientContext context, String bootstrapServers) {
    this.context = context;
    this.producer =
        new TransactionalProducer(context, bootstrapServers, context.name, TRANSACTION_TIMEOUT);
    this.config = TransactionalProducer.connectionConfig(bootstrapServers);
    config.put("group.id", GROUP.id());
    config.put("isolation.level", "read_committed");
    config.put("enable.auto.commit", false);
    config.put("auto.offset.reset", "earliest");
    config.put("session.timeout.ms", 10_000);
    // Also bounds the wait for a JoinGroup response from a paused node.
    config.put("max.poll.interval.ms", 20_000);
  }

  @Override
  public void step() throws InterruptedException {
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    try {
      producer.connect(); // first, so that a restore fences it if it discards any polled job
      consumer.subscribe(List.of(Event.JOBS));
      while (true) {
        context.think(THINK_TIME);
        processBatch(consumer);
      }
    } catch (KafkaException e) {
      producer.closeAfter(e);
    } finally {
      consumer.close(CloseOptions.timeout(POLL_TIMEOUT));
    }
  }

  private void processBatch(KafkaConsumer<String, String> consumer) throws InterruptedException {
    long tick = context.ledger.tick();
    ConsumerRecords<String, String> records = consumer.poll(POLL_TIMEOUT);
    if (records.isEmpty()) {
      return;
    }
    List<Observation> jobs = new ArrayList<>();
    for (ConsumerRecord<String, String> record : records) {
      Position position = new Position(record.topic(), record.partition(), record.offset());
      jobs.add(new Observation(Api.parse(record.value()).asString(), position, null, 0));
    }
    context.ledger.recordDelivery(GROUP, jobs, tick, System.currentTimeMillis());
    Write write;
    do {
      write = context.newTransaction(GROUP, jobs);
      producer.begin(write);
      producer.addOffsets(records, consumer.groupMetadata());
    } while (!producer.commitOrAbort(write));
    context.coverage.add(Feature.KAFKA_COMMIT_WITH_OFFSETS);
  }

  @Override
  public void close() {
    producer.close();
  }
}
