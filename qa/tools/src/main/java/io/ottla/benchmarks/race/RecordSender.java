package io.ottla.benchmarks.race;

import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A producer for one topic. One owner at a time. */
interface RecordSender extends AutoCloseable {
  /** Receives the outcome of a record on a thread of the client. */
  interface Completion {
    void accept(@Nullable Throwable failure);
  }

  /** Sends a record. Blocks while the client's buffer is full. */
  void send(byte[] value, Completion completion);

  /** Waits until all records are complete. */
  @Override
  void close();

  /** Returns a sender that uses Ottla's Java client. */
  static RecordSender ofOttla(URI url, String topic, ProducerLoad load) {
    OttlaProducer producer =
        new OttlaProducer(
            ProducerConfig.builder(url.toString())
                .linger(Duration.ofMillis(load.lingerMs()))
                .build());
    return new RecordSender() {
      @Override
      public void send(byte[] value, Completion completion) {
        var _ =
            producer.send(
                ProducerRecord.of(topic, null, value), (_, failure) -> completion.accept(failure));
      }

      @Override
      public void close() {
        producer.close();
      }
    };
  }
}
