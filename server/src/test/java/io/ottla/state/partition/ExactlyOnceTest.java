package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.OpenFileCache;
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
 * Producers that keep Kafka's rules, over a network that loses answers and delivers old requests
 * late, against one partition. The partition loses its leader, restarts from checkpoints and
 * replays its journal. In the end it has each value once and in order.
 */
class ExactlyOnceTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final int VALUES = 80;

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private Random random = new Random(seed);
  private final ProducerMemory memory = new ProducerMemory(() -> 1 << 20);

  @Test
  void eachValueIsThereOnceAndInOrder() throws IOException {
    int repeated = 0;
    int gaps = 0;
    for (int history = 0; history < 10; history++) {
      random = new Random(seed + history);
      World world = new World("seed " + (seed + history));
      world.run();
      repeated += world.repeated;
      gaps += world.gaps;
    }
    assertThat(repeated).as("seed %d", seed).isPositive();
    assertThat(gaps).as("seed %d", seed).isPositive();
  }

  /** A batch of a producer, as it was first sent: a retry sends the same bytes. */
  private static final class Sent {
    private final ByteBuffer bytes;
    private boolean underWay;

    private Sent(ByteBuffer bytes) {
      this.bytes = bytes;
    }
  }

  private record Request(Producer producer, Sent batch) {}

  /** A client with at most five batches under way, which it repeats until they are acked. */
  private final class Producer {
    private final long id;
    private final List<Sent> batches = new ArrayList<>();
    private int epoch;
    private int sequence;
    private int values;

    private Producer(long id) {
      this.id = id;
    }

    private boolean isDone() {
      return values == VALUES && batches.isEmpty();
    }

    /** Sends again what was refused, in its order, and then something new. */
    private void send(ArrayDeque<Request> connection) {
      for (Sent batch : batches) {
        if (!batch.underWay) {
          batch.underWay = true;
          connection.add(new Request(this, batch));
        }
      }
      if (batches.isEmpty() && random.nextInt(10) == 0) {
        epoch++; // allowed only while nothing is open
        sequence = 0;
      }
      if (batches.size() < 5 && values < VALUES) {
        String[] next = new String[Math.min(VALUES - values, 1 + random.nextInt(4))];
        for (int i = 0; i < next.length; i++) {
          next[i] = id + ":" + values++;
        }
        Sent batch = new Sent(KafkaBatches.batch(id, epoch, sequence, next));
        sequence += next.length;
        batch.underWay = true;
        batches.add(batch);
        connection.add(new Request(this, batch));
      }
    }

    private void answered(Sent batch, boolean acked) {
      batch.underWay = false;
      if (acked) {
        batches.remove(batch);
      }
    }
  }

  private final class World {
    private final String hint;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<Producer> producers = new ArrayList<>();

    /** Each producer's connections. Only the newest one's answers still reach it. */
    private final Map<Producer, List<ArrayDeque<Request>>> connections = new HashMap<>();

    private final List<Entry> journal = new ArrayList<>();
    private Optional<byte[]> checkpoint = Optional.empty();
    private int checkpointIndex;
    private DataGroupStateMachine store = open();
    private int repeated;
    private int gaps;

    private World(String hint) throws IOException {
      this.hint = hint;
      apply(
          new DataCommand.CreatePartition(
              TOPIC, "t", 0, new PartitionConfig(1 << 12, Long.MAX_VALUE, -1, -1, false)));
      for (long id = 1; id <= 3; id++) {
        Producer producer = new Producer(id);
        producers.add(producer);
        connections.put(producer, new ArrayList<>(List.of(new ArrayDeque<>())));
      }
    }

    private void run() throws IOException {
      while (!producers.stream().allMatch(Producer::isDone)) {
        Producer producer = producers.get(random.nextInt(producers.size()));
        List<ArrayDeque<Request>> all = connections.get(producer);
        switch (random.nextInt(40)) {
          case 0 -> restart();
          case 1 -> {
            byte[] saved = checkpoint();
            checkpoint = Optional.of(saved);
            checkpointIndex = journal.size();
          }
          case 2 -> cut(producer, all);
          case 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 -> producer.send(all.getLast());
          default -> deliver(all.get(random.nextInt(all.size())));
        }
      }
      for (List<ArrayDeque<Request>> all : connections.values()) {
        for (ArrayDeque<Request> late : all) {
          while (!late.isEmpty()) {
            deliver(late);
          }
        }
      }
      restart();
      check();
      store.close();
    }

    /** The client gives the connection up; the server may still read what was sent over it. */
    private void cut(Producer producer, List<ArrayDeque<Request>> all) {
      producer.batches.forEach(batch -> batch.underWay = false);
      all.add(new ArrayDeque<>());
    }

    private void deliver(ArrayDeque<Request> connection) throws IOException {
      Request request = connection.poll();
      if (request == null) {
        return;
      }
      boolean hasLeader = random.nextInt(8) > 0;
      boolean acked = hasLeader && isThere(append(request.batch().bytes));
      if (isNewest(connection, request.producer())) {
        request.producer().answered(request.batch(), acked);
      }
    }

    @SuppressWarnings("ReferenceEquality") // two empty connections are not the same
    private boolean isNewest(ArrayDeque<Request> connection, Producer producer) {
      return connection == connections.get(producer).getLast();
    }

    private CommandResult append(ByteBuffer batch) throws IOException {
      return apply(new DataCommand.Append(TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch())));
    }

    private boolean isThere(CommandResult result) {
      return switch (result) {
        case CommandResult.Appended _ -> true;
        case CommandResult _
            when result instanceof CommandResult.Repeated
                || result.equals(CommandResult.APPENDED_BEFORE) -> {
          repeated++;
          yield true;
        }
        case CommandResult _ when result.equals(CommandResult.SEQUENCE_GAP) -> {
          gaps++;
          yield false;
        }
        case CommandResult _ when result.equals(CommandResult.PRODUCER_FENCED) -> false;
        default -> throw new AssertionError(hint + ": " + result);
      };
    }

    private CommandResult apply(DataCommand command) throws IOException {
      Entry entry =
          new Entry(
              journal.size() + 1, 1, 10L * journal.size(), DataEntryCodec.encode(List.of(command)));
      journal.add(entry);
      return store.apply(entry).getFirst();
    }

    private byte[] checkpoint() throws IOException {
      var capture = store.capture();
      capture.force();
      byte[] state = capture.state();
      capture.releaseObsoleteFiles();
      return state;
    }

    private void restart() throws IOException {
      byte[] before = store.capture().state();
      store.close();
      store = open();
      for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
        store.apply(entry);
      }
      assertThat(store.capture().state()).as(hint).isEqualTo(before);
    }

    private DataGroupStateMachine open() throws IOException {
      DataGroupStateMachine opened =
          new DataGroupStateMachine(
              1,
              disk,
              PartitionDirectories.open(disk, Path.of("/b")),
              new OpenFileCache(10),
              PartitionListener.NONE,
              memory,
              OtherReplicas.NONE);
      opened.restore(checkpoint);
      return opened;
    }

    private void check() throws IOException {
      Map<String, List<Integer>> found = new HashMap<>();
      long offset = 0;
      while (store.reader().read(TOPIC, 0, offset, 1 << 16) instanceof PartitionRead.Batches batches
          && batches.bytes().hasRemaining()) {
        for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
          for (StoredRecord record : batch.records()) {
            String[] value =
                StandardCharsets.UTF_8.decode(record.value().duplicate()).toString().split(":", -1);
            found.computeIfAbsent(value[0], _ -> new ArrayList<>()).add(Integer.parseInt(value[1]));
          }
          offset = batch.nextOffset();
        }
      }
      assertThat(found).as(hint).hasSize(producers.size());
      for (List<Integer> values : found.values()) {
        assertThat(values).as(hint).hasSize(VALUES).isSorted().doesNotHaveDuplicates();
      }
    }
  }
}
