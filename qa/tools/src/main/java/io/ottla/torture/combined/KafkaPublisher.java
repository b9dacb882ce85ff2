package io.ottla.torture.combined;

import io.ottla.torture.combined.Coverage.Feature;
import java.time.Duration;
import org.apache.kafka.common.KafkaException;

/**
 * Publishes jobs in Kafka transactions, which it commits, aborts or abandons. An abandoned
 * transaction blocks readers until it times out, or until the next producer with its id fences it.
 */
final class KafkaPublisher implements Client {
  private static final Duration THINK_TIME = Duration.ofMillis(700);
  private static final Duration OPEN_TIME = Duration.ofMillis(200);
  private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(8);
  private static final int TRANSACTIONS_PER_ABANDONED = 15;

  private final ClientContext context;
  private final String bootstrapServers;
  private TransactionalProducer producer;
  private int transactionCount;

  KafkaPublisher(ClientContext context, String bootstrapServers) {
    this.context = context;
    this.bootstrapServers = bootstrapServers;
    this.producer = newProducer();
  }

  private TransactionalProducer newProducer() {
    return new TransactionalProducer(
        context, bootstrapServers, context.newName(), TRANSACTION_TIMEOUT);
  }

  @Override
  public void step() throws InterruptedException {
    context.think(THINK_TIME);
    Write write = context.newTransaction();
    try {
      producer.begin(write);
      context.think(OPEN_TIME);
      if (++transactionCount % TRANSACTIONS_PER_ABANDONED == 0) {
        abandon();
      } else if (producer.commitOrAbort(write)) {
        context.coverage.add(Feature.KAFKA_COMMIT);
      }
    } catch (KafkaException e) {
      producer.closeAfter(e);
    }
  }

  /** Continues alternately with a new transactional id and with the same one. */
  private void abandon() {
    producer.close();
    context.coverage.add(Feature.KAFKA_ABANDONED);
    if (transactionCount / TRANSACTIONS_PER_ABANDONED % 2 == 1) {
      producer = newProducer();
    }
  }

  @Override
  public void close() {
    producer.close();
  }
}
