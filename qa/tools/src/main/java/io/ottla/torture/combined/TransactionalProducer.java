package io.ottla.torture.combined;

import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.run.Run;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer that records its transactions in the ledger. It connects on first use, and again
 * after {@link #close}. Methods throw {@link KafkaException} if a fault prevents the operation. Not
 * thread-safe.
 */
final class TransactionalProducer implements AutoCloseable {
  private static final int REQUEST_TIMEOUT_MS = 5000;

  private final ClientContext context;
  private final Map<String, Object> config;
  private @Nullable KafkaProducer<String, String> producer;

  TransactionalProducer(
      ClientContext context,
      String bootstrapServers,
      String transactionalId,
      Duration transactionTimeout) {
    this.context = context;
    this.config = connectionConfig(bootstrapServers);
    config.put("transactional.id", transactionalId);
    config.put("transaction.timeout.ms", Math.toIntExact(transactionTimeout.toMillis()));
    config.put("max.block.ms", 4 * REQUEST_TIMEOUT_MS);
    config.put("delivery.timeout.ms", 4 * REQUEST_TIMEOUT_MS);
  }

  /** Returns modifiable settings with which a Kafka client soon gives up on a paused node. */
  static Map<String, Object> connectionConfig(String bootstrapServers) {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", bootstrapServers);
    config.put("request.timeout.ms", REQUEST_TIMEOUT_MS);
    config.put("socket.connection.setup.timeout.ms", REQUEST_TIMEOUT_MS);
    config.put("socket.connection.setup.timeout.max.ms", REQUEST_TIMEOUT_MS);
    return config;
  }

  private KafkaProducer<String, String> producer() {
    if (producer == null) {
      producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
      producer.initTransactions();
    }
    return producer;
  }

  /** Obtains a producer id, unless it already has one. */
  void connect() {
    var _ = producer();
  }

  /** Begins a transaction, and waits until its records are in the log. */
  void begin(Write write) throws InterruptedException {
    context.ledger.recordWrite(write, Outcome.NOT_COMMITTED);
    producer().beginTransaction();
    List<Future<?>> sends = new ArrayList<>();
    for (Event event : write.events()) {
      ProducerRecord<String, String> record =
          new ProducerRecord<>(
              event.topic(), event.partition(), event.key(), '"' + event.name() + '"');
      if (event.isDelayed()) {
        record
            .headers()
            .add("ottla-due", Long.toString(event.dueAtMs()).getBytes(StandardCharsets.US_ASCII));
      }
      sends.add(producer().send(record));
    }
    try {
      for (Future<?> send : sends) {
        send.get();
      }
    } catch (ExecutionException e) {
      throw new KafkaException(e.getCause());
    }
  }

  void addOffsets(ConsumerRecords<?, ?> records, ConsumerGroupMetadata member) {
    producer().sendOffsetsToTransaction(records.nextOffsets(), member);
  }

  /** Commits the open transaction or, one time in four, aborts it. Returns whether it committed. */
  boolean commitOrAbort(Write write) {
    if (context.chance(4)) {
      producer().abortTransaction();
      context.coverage.add(Feature.KAFKA_ABORT);
      return false;
    }
    context.ledger.recordWrite(write, Outcome.UNKNOWN);
    producer().commitTransaction();
    context.ledger.recordWrite(write, Outcome.COMMITTED);
    return true;
  }

  /** Prints why a transaction failed, and disconnects. */
  void closeAfter(KafkaException failure) {
    if (!Thread.currentThread().isInterrupted()) {
      Run.print(
          "  %s reconnects after %s",
          context.name, Objects.requireNonNullElse(failure.getCause(), failure));
    }
    close();
  }

  /** Disconnects without ending an open transaction, as a crash would. */
  @Override
  public void close() {
    KafkaProducer<String, String> closing = producer;
    producer = null;
    if (closing != null) {
      closing.close(Duration.ZERO);
    }
  }
}
