package io.ottla.benchmarks.race;

import io.ottla.driver.RawConnection;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntPredicate;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Measures when a partition accepts writes. It sends a request to each node every 25 ms, without
 * waiting for earlier ones, so the result does not depend on a client's timeouts and backoff.
 */
record WriteProbe(SystemUnderTest system, String topic, int partition) {
  private static final Duration INTERVAL = Duration.ofMillis(25);
  private static final int ATTEMPT_TIMEOUT_MS = 2_000;

  /** A version of Produce that identifies topics by name. */
  private static final short PRODUCE_VERSION = 9;

  /** Returns the milliseconds until one of the nodes acknowledges a write, for each protocol. */
  Map<Metric, Double> awaitWrites(List<Integer> nodes) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    Map<Metric, IntPredicate> pending = new EnumMap<>(Metric.class);
    pending.put(Metric.KAFKA_OUTAGE, this::tryProduce);
    if (!system.entrant().isKafka()) {
      pending.put(Metric.HTTP_OUTAGE, this::tryPublish);
    }
    Map<Metric, Double> elapsedMs = new ConcurrentHashMap<>();
    try (ExecutorService attempts = Executors.newVirtualThreadPerTaskExecutor()) {
      while (!pending.isEmpty() && System.nanoTime() - startNanos < Await.TIMEOUT.toNanos()) {
        for (int node : nodes) {
          pending.forEach((metric, write) ->
              attempts.execute(() -> {
                if (write.test(node)) {
                  elapsedMs.putIfAbsent(metric, (System.nanoTime() - startNanos) / 1e6);
                }
              }));
        }
        Thread.sleep(INTERVAL);
        pending.keySet().removeAll(elapsedMs.keySet());
      }
      attempts.shutdownNow();
    }
    if (!pending.isEmpty()) {
      throw new IOException("no write succeeded within " + Await.TIMEOUT + ": " + pending.keySet());
    }
    return elapsedMs;
  }

  private boolean tryPublish(int node) {
    String body = "{\"topic\":\"%s\",\"partition\":%s,\"value\":0}".formatted(topic, partition);
    String request =
        "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n"
            + body;
    try (RawConnection connection =
        RawConnection.open(address(system.url(node)), Duration.ofMillis(ATTEMPT_TIMEOUT_MS))) {
      connection.send(request.getBytes(StandardCharsets.UTF_8));
      return connection.read().filter(response -> response.status() == 201).isPresent();
    } catch (IOException e) {
      return false;
    }
  }

  private boolean tryProduce(int node) {
    RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, PRODUCE_VERSION, "probe", 0);
    ByteBuffer request = produceRequest().serializeWithHeader(header);
    try (Socket socket = new Socket()) {
      socket.connect(address(URI.create("//" + system.kafkaAddress(node))), ATTEMPT_TIMEOUT_MS);
      socket.setSoTimeout(ATTEMPT_TIMEOUT_MS);
      int size = request.remaining();
      socket
          .getOutputStream()
          .write(ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(request).array());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] response = new byte[in.readInt()];
      in.readFully(response);
      return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header)
          .errorCounts()
          .containsKey(Errors.NONE);
    } catch (IOException e) {
      return false;
    }
  }

  private ProduceRequest produceRequest() {
    MemoryRecords records =
        MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    PartitionProduceData partitionData =
        new PartitionProduceData().setIndex(partition).setRecords(records);
    ProduceRequestData data =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(ATTEMPT_TIMEOUT_MS);
    data.topicData()
        .add(new TopicProduceData().setName(topic).setPartitionData(List.of(partitionData)));
    return new ProduceRequest(data, PRODUCE_VERSION);
  }

  private static InetSocketAddress address(URI uri) {
    return new InetSocketAddress(uri.getHost(), uri.getPort());
  }
}
