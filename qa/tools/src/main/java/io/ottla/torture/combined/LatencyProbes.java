package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An HTTP client and a Kafka producer with default settings, which each publish single events to
 * all partitions of their own topic in turn. Latency is measured from the first attempt to the
 * acknowledgement, so it includes retries. Thread-safe.
 */
final class LatencyProbes implements AutoCloseable {
  private static final String TOPIC = "latency";

  /** Enough for one partition in each data group. */
  private static final int PARTITIONS = Deployment.BROKERS;

  private static final Duration INTERVAL = Duration.ofMillis(20);

  private final Run run;
  private final FailoverClient http;
  private final KafkaProducer<String, String> kafka;
  private final AtomicLong maxHttpNanos = new AtomicLong();
  private final AtomicLong maxKafkaNanos = new AtomicLong();
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private volatile boolean closed;

  private interface Publisher {
    void publish(int partition) throws IOException, InterruptedException;
  }

  private LatencyProbes(Run run, FailoverClient http, KafkaProducer<String, String> kafka) {
    this.run = run;
    this.http = http;
    this.kafka = kafka;
  }

  /** Creates the topic, connects both clients, and starts measuring. */
  static LatencyProbes start(Run run, Deployment deployment)
      throws IOException, InterruptedException {
    deployment.create("/topic", Api.object().put("name", TOPIC).put("partitions", PARTITIONS));
    Map<String, Object> config = Map.of("bootstrap.servers", deployment.bootstrapServers());
    LatencyProbes probes =
        new LatencyProbes(
            run,
            deployment.newClient(),
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()));
    for (int partition = 0; partition < PARTITIONS; partition++) {
      probes.publishOverHttp(partition);
      probes.publishOverKafka(partition);
    }
    probes.executor.execute(() -> probes.measure(probes::publishOverHttp, probes.maxHttpNanos));
    probes.executor.execute(() -> probes.measure(probes::publishOverKafka, probes.maxKafkaNanos));
    return probes;
  }

  private void publishOverHttp(int partition) throws IOException, InterruptedException {
    http.post(
            "/events", Api.object().put("topic", TOPIC).put("partition", partition).put("value", 1))
        .expect(201);
  }

  private void publishOverKafka(int partition) throws IOException, InterruptedException {
    try {
      kafka.send(new ProducerRecord<>(TOPIC, partition, null, "1")).get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  private void measure(Publisher publisher, AtomicLong maxNanos) {
    try {
      for (int partition = 0; !closed; partition = (partition + 1) % PARTITIONS) {
        long startNanos = System.nanoTime();
        publisher.publish(partition);
        maxNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
        LoadPause.pause(INTERVAL);
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      run.findings().add(Anomaly.UNEXPECTED_RESPONSE, "latency probe: " + e);
    }
  }

  /** Describes the slowest publishes that have completed since the previous call. */
  String describeAndReset() {
    return "HTTP %s ms, Kafka %s ms"
        .formatted(
            TimeUnit.NANOSECONDS.toMillis(maxHttpNanos.getAndSet(0)),
            TimeUnit.NANOSECONDS.toMillis(maxKafkaNanos.getAndSet(0)));
  }

  /** Waits for the publishes in flight. */
  @Override
  public void close() {
    closed = true;
    executor.close();
    kafka.close();
  }
}
