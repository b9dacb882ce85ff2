package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Simulates idempotent Kafka producers that write to one partition over a network that loses
 * responses and delays requests. The partition loses its leader, restarts from checkpoints and
 * replays its journal. It must end up with each value exactly once and in order.
 */
class ExactlyOnceTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final int VALUES_PER_PRODUCER = 80;

  private final long seed = Seeds.current();
  private Random random = new Random(seed);

  @Test
  void appendsEachValueExactlyOnceAndInOrder() throws IOException {
    int duplicates = 0;
    int gaps = 0;
    for (int run = 0; run < 10; run++) {
      random = new Random(seed + run);
      Simulation simulation = new Simulation("seed " + (seed + run));
      simulation.run();
      duplicates += simulation.duplicates;
      gaps += simulation.gaps;
    }
    assertThat(duplicates).as("seed %d", seed).isPositive();
    assertThat(gaps).as("seed %d", seed).isPositive();
  }

  /** An encoded batch. Retries send the same bytes. */
  private static final class ProducerBatch {
    private final ByteBuffer bytes;
    private boolean inFlight;

    private ProducerBatch(ByteBuffer bytes) {
      this.bytes = bytes;
    }
  }

  private record Request(Producer producer, ProducerBatch batch) {}

  /**
   * A producer with at most five batches in flight, which it retries until they are acknowledged.
   */
  private final class Producer {
    private final long id;
    private final List<ProducerBatch> unacked = new ArrayList<>();
    private int epoch;
    private int sequence;
    private int nextValue;

    private Producer(long id) {
      this.id = id;
    }

    private boolean isDone() {
      return nextValue == VALUES_PER_PRODUCER && unacked.isEmpty();
    }

    /** Resends failed batches in order, then sends a new batch if the in-flight limit allows. */
    private void send(ArrayDeque<Request> connection) {
      for (ProducerBatch batch : unacked) {
        if (!batch.inFlight) {
          batch.inFlight = true;
          connection.add(new Request(this, batch));
        }
      }
      if (unacked.isEmpty() && random.nextInt(10) == 0) {
        epoch++; // An epoch bump is allowed only when all batches are acknowledged.
        sequence = 0;
      }
      if (unacked.size() < 5 && nextValue < VALUES_PER_PRODUCER) {
        String[] values =
            new String[Math.min(VALUES_PER_PRODUCER - nextValue, 1 + random.nextInt(4))];
        for (int i = 0; i < values.length; i++) {
          values[i] = id + ":" + nextValue++;
        }
        ProducerBatch batch = new ProducerBatch(KafkaBatches.batch(id, epoch, sequence, values));
        sequence += values.length;
        batch.inFlight = true;
        unacked.add(batch);
        connection.add(new Request(this, batch));
      }
    }

    private void onResponse(ProducerBatch batch, boolean acked) {
      batch.inFlight = false;
      if (acked) {
        unacked.remove(batch);
      }
    }
  }

  private final class Simulation {
    private final String description;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<Producer> producers = new ArrayList<>();

    /**
     * The connections of each producer, oldest first. A producer receives responses only on its
     * newest connection.
     */
    private final Map<Producer, List<ArrayDeque<Request>>> connections = new HashMap<>();

    private final List<Entry> journal = new ArrayList<>();
    private Optional<byte[]> checkpoint = Optional.empty();
    private int checkpointIndex;
    private DataGroupStateMachine stateMachine = open();
    private int duplicates;
    private int gaps;

    private Simulation(String description) throws IOException {
      this.description = description;
      apply(
          new DataCommand.CreatePartition(
              TOPIC, "t", 0, TestPartitionConfigs.of(1 << 12, Long.MAX_VALUE, -1, -1, false)));
      for (long id = 1; id <= 3; id++) {
        Producer producer = new Producer(id);
        producers.add(producer);
        connections.put(producer, new ArrayList<>(List.of(new ArrayDeque<>())));
      }
    }

    private void run() throws IOException {
      while (!producers.stream().allMatch(Producer::isDone)) {
        Producer producer = producers.get(random.nextInt(producers.size()));
        List<ArrayDeque<Request>> producerConnections = connections.get(producer);
        switch (random.nextInt(40)) {
          case 0 -> restart();
          case 1 -> {
            byte[] saved = checkpoint();
            checkpoint = Optional.of(saved);
            checkpointIndex = journal.size();
          }
          case 2 -> reconnect(producer, producerConnections);
          case 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 -> producer.send(producerConnections.getLast());
          default -> deliver(producerConnections.get(random.nextInt(producerConnections.size())));
        }
      }
      for (List<ArrayDeque<Request>> producerConnections : connections.values()) {
        for (ArrayDeque<Request> connection : producerConnections) {
          while (!connection.isEmpty()) {
            deliver(connection);
          }
        }
      }
      restart();
      assertExactlyOnce();
      stateMachine.close();
    }

    /**
     * Replaces the producer's connection. The server may still process requests sent on the old
     * one.
     */
    private void reconnect(Producer producer, List<ArrayDeque<Request>> producerConnections) {
      producer.unacked.forEach(batch -> batch.inFlight = false);
      producerConnections.add(new ArrayDeque<>());
    }

    private void deliver(ArrayDeque<Request> connection) throws IOException {
      Request request = connection.poll();
      if (request == null) {
        return;
      }
      boolean hasLeader = random.nextInt(8) > 0;
      boolean acked = hasLeader && isAcknowledged(append(request.batch().bytes));
      if (isNewest(connection, request.producer())) {
        request.producer().onResponse(request.batch(), acked);
      }
    }

    @SuppressWarnings("ReferenceEquality") // Connections are compared by identity.
    private boolean isNewest(ArrayDeque<Request> connection, Producer producer) {
      return connection == connections.get(producer).getLast();
    }

    private CommandResult append(ByteBuffer batch) throws IOException {
      return apply(
          new DataCommand.Append(
              TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS))));
    }

    private boolean isAcknowledged(CommandResult result) {
      return switch (result) {
        case CommandResult.Appended _ -> true;
        case CommandResult _
            when result instanceof CommandResult.Duplicate
                || result.equals(CommandResult.APPENDED_BEFORE) -> {
          duplicates++;
          yield true;
        }
        case CommandResult _ when result.equals(CommandResult.SEQUENCE_GAP) -> {
          gaps++;
          yield false;
        }
        case CommandResult _ when result.equals(CommandResult.PRODUCER_FENCED) -> false;
        default -> throw new AssertionError(description + ": " + result);
      };
    }

    private CommandResult apply(DataCommand command) throws IOException {
      Entry entry =
          TestEntries.of(
              journal.size() + 1, 1, 10L * journal.size(), DataEntryCodec.encode(List.of(command)));
      journal.add(entry);
      return stateMachine.apply(entry).getFirst();
    }

    private byte[] checkpoint() throws IOException {
      var capture = stateMachine.capture();
      capture.force();
      byte[] state = capture.state();
      capture.obsoleteFiles().release();
      return state;
    }

    private void restart() throws IOException {
      byte[] before = stateMachine.capture().state();
      stateMachine.close();
      stateMachine = open();
      for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
        stateMachine.apply(entry);
      }
      assertThat(stateMachine.capture().state()).as(description).isEqualTo(before);
    }

    private DataGroupStateMachine open() throws IOException {
      DataGroupStateMachine opened =
          new DataGroupStateMachine(
              1,
              disk,
              PartitionDirectories.open(disk, Path.of("/b")),
              new OpenFileCache(10),
              PartitionListener.NONE,
              OtherReplicas.NONE);
      opened.restore(checkpoint);
      return opened;
    }

    private void assertExactlyOnce() throws IOException {
      Map<String, List<Integer>> valuesByProducer = new HashMap<>();
      long offset = 0;
      while (stateMachine.reader().read(TOPIC, 0, offset, 1 << 16)
              instanceof PartitionRead.Batches batches
          && batches.bytes().hasRemaining()) {
        for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            String[] value =
                StandardCharsets.UTF_8.decode(record.value().duplicate()).toString().split(":", -1);
            valuesByProducer
                .computeIfAbsent(value[0], _ -> new ArrayList<>())
                .add(Integer.parseInt(value[1]));
          }
          offset = batch.nextOffset();
        }
      }
      assertThat(valuesByProducer).as(description).hasSize(producers.size());
      for (List<Integer> values : valuesByProducer.values()) {
        assertThat(values)
            .as(description)
            .hasSize(VALUES_PER_PRODUCER)
            .isSorted()
            .doesNotHaveDuplicates();
      }
    }
  }
}
