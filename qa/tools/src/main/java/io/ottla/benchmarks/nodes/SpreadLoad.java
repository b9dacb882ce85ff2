package io.ottla.benchmarks.nodes;

import io.ottla.testkit.RawConnection;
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
 * Publishes runs of events to all partitions, with one sender for each. Over HTTP, each request
 * goes to a random node. One owner.
 */
final class SpreadLoad implements AutoCloseable {
  static final String TOPIC = "spread";
  private static final int VALUE_BYTES = 200;

  private final List<URI> urls;
  private final int run;
  private final Optional<KafkaProducer<byte[], byte[]>> kafka;
  private final List<Thread> senders = new ArrayList<>();
  private final Queue<TimedAck> acks = new ConcurrentLinkedQueue<>();
  private final LongAdder failures = new LongAdder();
  private volatile long pauseNanos;
  private volatile boolean closed;

  /**
   * @param nanos the time from the first attempt to the ack
   */
  record TimedAck(int partition, long nanos) {}

  /**
   * @param run the events of one request
   * @param bootstrap the address for Kafka's producer; empty for HTTP
   */
  SpreadLoad(List<URI> urls, int partitions, int run, Optional<String> bootstrap) {
    this.urls = urls;
    this.run = run;
    this.kafka =
        bootstrap.map(
            address ->
                new KafkaProducer<>(
                    Map.<String, Object>of(
                        "bootstrap.servers", address, "batch.size", 65_536, "linger.ms", 5),
                    new ByteArraySerializer(),
                    new ByteArraySerializer()));
    IntStream.range(0, partitions)
        .forEach(partition -> senders.add(Thread.startVirtualThread(() -> send(partition))));
  }

  /** Sets the rate of all senders together; infinity for full speed. */
  void pace(double eventsPerSecond) {
    pauseNanos = (long) (1e9 * run * senders.size() / eventsPerSecond);
  }

  /** Returns the acks of the next while. */
  List<TimedAck> during(Duration time) throws InterruptedException {
    acks.clear();
    Thread.sleep(time);
    return List.copyOf(acks);
  }

  long failures() {
    return failures.sum();
  }

  private void send(int partition) {
    Random random = new Random(partition);
    List<String> values =
        Stream.generate(
                () -> new String(random.ints(VALUE_BYTES, 'a', 'z' + 1).toArray(), 0, VALUE_BYTES))
            .limit(run)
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
            .map(
                value ->
                    new ProducerRecord<byte[], byte[]>(
                        TOPIC, partition, null, value.getBytes(StandardCharsets.UTF_8)))
            .toList();
    Map<URI, RawConnection> connections = new HashMap<>();
    long dueNanos = System.nanoTime();
    while (!closed) {
      long begunNanos = System.nanoTime();
      while (!closed
          && !(kafka.isPresent()
              ? produces(records)
              : posts(request, urls.get(random.nextInt(urls.size())), connections))) {
        failures.increment();
      }
      acks.add(new TimedAck(partition, System.nanoTime() - begunNanos));
      dueNanos =
          pauseNanos == 0
              ? System.nanoTime()
              : dueNanos + pauseNanos / 2 + random.nextLong(pauseNanos + 1);
      LockSupport.parkNanos(dueNanos - System.nanoTime());
    }
    List.copyOf(connections.keySet()).forEach(url -> drop(url, connections));
  }

  private boolean produces(List<ProducerRecord<byte[], byte[]>> records) {
    try {
      for (Future<?> sent : records.stream().map(kafka.orElseThrow()::send).toList()) {
        sent.get();
      }
      return true;
    } catch (ExecutionException | InterruptedException e) {
      return false;
    }
  }

  private static boolean posts(byte[] request, URI url, Map<URI, RawConnection> connections) {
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
      drop(url, connections);
      return false;
    }
  }

  private static void drop(URI url, Map<URI, RawConnection> connections) {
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
    kafka.ifPresent(KafkaProducer::close);
  }
}
