package io.ottla.benchmarks.nodes;

import io.ottla.driver.RawConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Publishes batches to all partitions, with one sender thread per partition. Over HTTP, each
 * request goes to a random node. Must be controlled from a single thread.
 */
final class MultiNodeLoad implements AutoCloseable {
  static final String TOPIC = "spread";
  private static final int VALUE_BYTES = 200;

  private final List<URI> urls;
  private final int batchSize;
  private final Optional<KafkaProducer<byte[], byte[]>> kafkaProducer;
  private final List<Thread> senders = new ArrayList<>();
  private final Queue<TimedAck> acks = new ConcurrentLinkedQueue<>();
  private final LongAdder failures = new LongAdder();
  private volatile long intervalNanos;
  private volatile boolean closed;

  /**
   * An acknowledged batch.
   *
   * @param latencyNanos time from the first attempt to the acknowledgement
   */
  record TimedAck(int partition, long latencyNanos) {}

  /**
   * Starts the senders with no rate limit.
   *
   * @param batchSize events per request
   * @param bootstrap bootstrap address for the Kafka producer, or empty to use HTTP
   */
  MultiNodeLoad(List<URI> urls, int partitions, int batchSize, Optional<String> bootstrap) {
    this.urls = urls;
    this.batchSize = batchSize;
    this.kafkaProducer =
        bootstrap.map(address ->
            new KafkaProducer<>(
                Map.<String, Object>of(
                    "bootstrap.servers", address, "batch.size", 65_536, "linger.ms", 5),
                new ByteArraySerializer(),
                new ByteArraySerializer()));
    IntStream.range(0, partitions)
        .forEach(partition -> senders.add(Thread.startVirtualThread(() -> runSender(partition))));
  }

  /** Sets the total rate of all senders. Infinity disables the limit. */
  void setRate(double eventsPerSecond) {
    intervalNanos = (long) (1e9 * batchSize * senders.size() / eventsPerSecond);
  }

  /** Blocks for the given duration and returns the acknowledgements received during it. */
  List<TimedAck> collectAcks(Duration duration) throws InterruptedException {
    acks.clear();
    Thread.sleep(duration);
    return List.copyOf(acks);
  }

  long failures() {
    return failures.sum();
  }

  private void runSender(int partition) {
    Random random = new Random(partition);
    List<String> values =
        Stream.generate(
                () -> new String(random.ints(VALUE_BYTES, 'a', 'z' + 1).toArray(), 0, VALUE_BYTES))
            .limit(batchSize)
            .toList();
    String body =
        values.stream()
            .map(value -> "{\"partition\":%d,\"value\":\"%s\"}".formatted(partition, value))
            .collect(Collectors.joining(",", "[", "]"));
    byte[] request =
        "POST /events?topic=%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(TOPIC, body.length(), body)
            .getBytes(StandardCharsets.UTF_8);
    List<ProducerRecord<byte[], byte[]>> records =
        values.stream()
            .map(value ->
                new ProducerRecord<byte[], byte[]>(
                    TOPIC, partition, null, value.getBytes(StandardCharsets.UTF_8)))
            .toList();
    Map<URI, RawConnection> connections = new HashMap<>();
    long dueNanos = System.nanoTime();
    while (!closed) {
      long startNanos = System.nanoTime();
      while (!closed
          && !(kafkaProducer.isPresent()
              ? tryProduce(records)
              : tryPost(request, urls.get(random.nextInt(urls.size())), connections))) {
        failures.increment();
      }
      acks.add(new TimedAck(partition, System.nanoTime() - startNanos));
      dueNanos =
          intervalNanos == 0
              ? System.nanoTime()
              : dueNanos + intervalNanos / 2 + random.nextLong(intervalNanos + 1);
      LockSupport.parkNanos(dueNanos - System.nanoTime());
    }
    List.copyOf(connections.keySet()).forEach(url -> disconnect(url, connections));
  }

  private boolean tryProduce(List<ProducerRecord<byte[], byte[]>> records) {
    try {
      for (Future<?> future : records.stream().map(kafkaProducer.orElseThrow()::send).toList()) {
        future.get();
      }
      return true;
    } catch (ExecutionException | InterruptedException e) {
      return false;
    }
  }

  private static boolean tryPost(byte[] request, URI url, Map<URI, RawConnection> connections) {
    try {
      if (!connections.containsKey(url)) {
        connections.put(
            url,
            RawConnection.open(
                new InetSocketAddress(url.getHost(), url.getPort()), Duration.ofSeconds(30)));
      }
      connections.get(url).send(request);
      return connections.get(url).read().orElseThrow(IOException::new).status() == 201;
    } catch (IOException e) {
      disconnect(url, connections);
      return false;
    }
  }

  private static void disconnect(URI url, Map<URI, RawConnection> connections) {
    try (RawConnection _ = connections.get(url)) {
      connections.remove(url);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      for (Thread sender : senders) {
        sender.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    kafkaProducer.ifPresent(KafkaProducer::close);
  }
}
