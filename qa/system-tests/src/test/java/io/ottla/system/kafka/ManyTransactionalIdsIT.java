package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.KafkaCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses a new transactional id per subtask and checkpoint, as Flink's sink does, with the default
 * heap. {@code ottla.transactionalIds} sets the number of ids, which must be a multiple of 400.
 */
@Tag("soak")
class ManyTransactionalIdsIT {
  private static final int IDS = Integer.getInteger("ottla.transactionalIds", 500_000);
  private static final int SUBTASKS = 100;
  private static final int CHECKPOINTS_PER_WRITE = 4;
  private static final String TOPIC = "sink";
  private static final byte[] VALUE = {'1'};
  private static final Set<Errors> RETRIABLE =
      Set.of(
          Errors.NOT_COORDINATOR,
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.CONCURRENT_TRANSACTIONS,
          Errors.NOT_ENOUGH_REPLICAS,
          Errors.REQUEST_TIMED_OUT);

  @AutoClose private KafkaCluster cluster;

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void manyIdsDisturbNoOtherProducer(@TempDir Path directory) throws Exception {
    cluster = KafkaCluster.start(directory);
    cluster.createTopic(TOPIC, 3);
    try (var idempotent = Clients.producer(cluster, Map.of());
        var transactional = Clients.producer(cluster, Map.of("transactional.id", "idle"));
        var older = new OlderProducer();
        var longRunning = new OlderProducer()) {
      send(idempotent);
      transactional.initTransactions();
      commit(transactional);
      older.init("stopped-0-1");
      older.writeAndCommit(0);
      longRunning.init("long-running");
      longRunning.begin(0);
      // The job can outlast the idle timeout of a connection, and these producers do not retry.
      older.disconnect();
      longRunning.disconnect();

      runJob();

      send(idempotent);
      commit(transactional);
      older.commit(); // Flink repeats the commit after a recovery.
      older.writeAndCommit(0);
      longRunning.write(0);
      longRunning.commit();
      cluster.killAndRestart();
      commit(transactional);
    }
    try (var newcomer = Clients.producer(cluster, Map.of())) {
      send(newcomer);
    }
    assertThat(stableRecordCount()).isEqualTo(IDS / CHECKPOINTS_PER_WRITE + 9);
  }

  private void runJob() throws Exception {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<OlderProducer> subtasks = new ArrayList<>();
      for (int i = 0; i < SUBTASKS; i++) {
        subtasks.add(new OlderProducer());
      }
      for (int checkpoint = 0; checkpoint < IDS / SUBTASKS; checkpoint++) {
        List<Future<?>> results = new ArrayList<>();
        for (int i = 0; i < SUBTASKS; i++) {
          int subtask = i;
          int number = checkpoint;
          results.add(
              executor.submit(() -> {
                subtasks.get(subtask).init("job-" + subtask + "-" + number);
                if (number % CHECKPOINTS_PER_WRITE == 0) {
                  subtasks.get(subtask).writeAndCommit(subtask % 3);
                }
                return null;
              }));
        }
        for (Future<?> result : results) {
          result.get();
        }
      }
      for (OlderProducer subtask : subtasks) {
        subtask.close();
      }
    }
  }

  private long stableRecordCount() {
    try (var consumer = Clients.consumer(cluster, Map.of("isolation.level", "read_committed"))) {
      var partitions =
          List.of(
              new TopicPartition(TOPIC, 0),
              new TopicPartition(TOPIC, 1),
              new TopicPartition(TOPIC, 2));
      return consumer.endOffsets(partitions).values().stream().mapToLong(Long::longValue).sum();
    }
  }

  private static void send(KafkaProducer<byte[], byte[]> producer) throws Exception {
    producer.send(new ProducerRecord<>(TOPIC, 0, null, VALUE)).get();
  }

  private static void commit(KafkaProducer<byte[], byte[]> producer) throws Exception {
    producer.beginTransaction();
    send(producer);
    producer.commitTransaction();
  }

  /** A producer that predates KIP-890, and keeps its connections when it changes its id. */
  private final class OlderProducer implements AutoCloseable {
    private final String[] addresses = cluster.bootstrapServers().split(",", -1);
    private final Map<Integer, Socket> sockets = new HashMap<>();
    private int broker;
    private String id;
    private long producerId;
    private short epoch;
    private int sequence;

    void init(String newId) throws IOException {
      var request =
          new InitProducerIdRequestData()
              .setTransactionalId(newId)
              .setTransactionTimeoutMs(3_600_000);
      var response = ((InitProducerIdResponse) call(request, 4)).data();
      id = newId;
      producerId = response.producerId();
      epoch = response.producerEpoch();
      sequence = 0;
    }

    void writeAndCommit(int partition) throws IOException {
      begin(partition);
      int coordinator = broker;
      write(partition);
      broker = coordinator;
      commit();
    }

    void begin(int partition) throws IOException {
      var request =
          new AddPartitionsToTxnRequestData()
              .setV3AndBelowTransactionalId(id)
              .setV3AndBelowProducerId(producerId)
              .setV3AndBelowProducerEpoch(epoch);
      request
          .v3AndBelowTopics()
          .add(
              new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                  .setName(TOPIC)
                  .setPartitions(List.of(partition)));
      call(request, 3);
    }

    void write(int partition) throws IOException {
      var records =
          MemoryRecords.withTransactionalRecords(
              Compression.NONE,
              producerId,
              epoch,
              sequence++,
              new SimpleRecord(System.currentTimeMillis(), VALUE));
      var data =
          new ProduceRequestData.PartitionProduceData().setIndex(partition).setRecords(records);
      var request =
          new ProduceRequestData().setTransactionalId(id).setAcks((short) -1).setTimeoutMs(30_000);
      request
          .topicData()
          .add(
              new ProduceRequestData.TopicProduceData()
                  .setName(TOPIC)
                  .setPartitionData(List.of(data)));
      call(request, 9);
    }

    void commit() throws IOException {
      call(
          new EndTxnRequestData()
              .setTransactionalId(id)
              .setProducerId(producerId)
              .setProducerEpoch(epoch)
              .setCommitted(true),
          3);
    }

    /** Tries the brokers in turn for as long as a Kafka client would retry. */
    private AbstractResponse call(ApiMessage request, int version) throws IOException {
      long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
      while (true) {
        AbstractResponse response = exchange(request, (short) version);
        Errors error =
            response.errorCounts().keySet().stream()
                .filter(e -> e != Errors.NONE)
                .findAny()
                .orElse(Errors.NONE);
        if (error == Errors.NONE) {
          return response;
        }
        if (!RETRIABLE.contains(error) || System.nanoTime() - deadlineNanos > 0) {
          throw new AssertionError(error + " for " + request);
        }
        broker = (broker + 1) % addresses.length;
      }
    }

    private AbstractResponse exchange(ApiMessage request, short version) throws IOException {
      if (!sockets.containsKey(broker)) {
        String[] address = addresses[broker].split(":", -1);
        sockets.put(broker, new Socket(address[0], Integer.parseInt(address[1])));
      }
      Socket socket = sockets.get(broker);
      var header = new RequestHeader(ApiKeys.forId(request.apiKey()), version, "test", 0);
      ByteBuffer bytes =
          RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                  .putInt(bytes.remaining())
                  .put(bytes)
                  .array());
      var in = new DataInputStream(socket.getInputStream());
      return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }

    @Override
    public void close() throws IOException {
      disconnect();
    }

    void disconnect() throws IOException {
      for (Socket socket : sockets.values()) {
        socket.close();
      }
      sockets.clear();
    }
  }
}
