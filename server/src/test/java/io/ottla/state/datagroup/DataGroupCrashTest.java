package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares two data groups on one broker with a reference model, under random commands, checkpoints
 * and power failures. The test holds the journals in memory, so they are never lost.
 */
@Tag("merge")
class DataGroupCrashTest {
  private static final Path BROKER_DIR = Path.of("/data/c1/broker-1");
  private static final int RUNS = TestScale.of(12, 80);
  private static final int STEPS = 150;

  @Test
  void appliedEntriesSurvivePowerFailures() throws IOException {
    long seed = Seeds.current();
    int compactions = 0;
    for (int i = 0; i < RUNS; i++) {
      Simulation simulation = new Simulation(seed + i);
      simulation.run();
      compactions += simulation.compactions;
    }
    assertThat(compactions).isGreaterThan(RUNS);
  }

  /** One random run of a broker. */
  private static final class Simulation {
    private final String description;
    private final Random random;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SimulatedDisk referenceDisk = new SimulatedDisk();
    private final CommandGenerator generator;
    private final List<Group> groups = new ArrayList<>();
    private final PartitionDirectories referenceDirectories;
    private int powerFailures;
    private int compactions;

    Simulation(long seed) throws IOException {
      description = "seed " + seed;
      random = new Random(seed);
      generator = new CommandGenerator(random);
      referenceDirectories = PartitionDirectories.open(referenceDisk, BROKER_DIR);
      for (int number = 1; number <= 2; number++) {
        groups.add(new Group(number));
      }
    }

    void run() throws IOException {
      disk.createDirectories(BROKER_DIR);
      for (Path directory = BROKER_DIR; directory != null; directory = directory.getParent()) {
        disk.forceDirectory(directory);
      }
      start();
      for (int step = 0; step < STEPS; step++) {
        try {
          Group group = groups.get(random.nextInt(2));
          switch (random.nextInt(14)) {
            case 0 -> group.beginCheckpoint();
            case 1, 2 -> group.finishCheckpoint();
            case 3 -> crash();
            case 4 -> disk.failPowerAfter(1 + random.nextInt(12));
            default -> group.applyNext();
          }
        } catch (SimulatedDisk.PowerFailureException e) {
          crash();
        }
      }
      crash();
      for (Group group : groups) {
        group.assertMatchesReference();
      }
      assertThat(powerFailures).as(description).isPositive();
    }

    private void crash() throws IOException {
      powerFailures++;
      disk.powerCycle(random);
      start();
      for (Group group : groups) {
        group.model.assertMatches(group.stateMachine, description);
      }
    }

    private void start() throws IOException {
      PartitionDirectories directories = PartitionDirectories.open(disk, BROKER_DIR);
      OpenFileCache files = new OpenFileCache(1 + random.nextInt(20));
      for (Group group : groups) {
        group.restore(directories, files);
      }
    }

    /**
     * A data group with its journal, its latest checkpoint, the replica under test, and a reference
     * replica that never crashes.
     */
    private final class Group {
      private final int number;
      private final DataGroupModel model = new DataGroupModel();
      private final List<Entry> journal = new ArrayList<>();
      private final DataGroupStateMachine reference;
      private DataGroupStateMachine stateMachine;
      private Capture capture;
      private int captureIndex;
      private Optional<byte[]> checkpoint = Optional.empty();
      private int checkpointIndex;

      Group(int number) throws IOException {
        this.number = number;
        this.reference =
            new DataGroupStateMachine(
                number,
                referenceDisk,
                referenceDirectories,
                new OpenFileCache(50),
                PartitionListener.NONE,
                OtherReplicas.NONE);
        reference.restore(Optional.empty());
      }

      void restore(PartitionDirectories directories, OpenFileCache files) throws IOException {
        capture = null;
        stateMachine =
            new DataGroupStateMachine(
                number, disk, directories, files, PartitionListener.NONE, OtherReplicas.NONE);
        stateMachine.restore(checkpoint);
        for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
          stateMachine.apply(entry);
        }
      }

      void applyNext() throws IOException {
        List<DataCommand> commands = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
          commands.add(generator.nextCommand(number, model, reference));
        }
        Entry entry =
            TestEntries.of(
                journal.size() + 1,
                1 + journal.size() / 10,
                100L * journal.size(),
                DataEntryCodec.encode(commands).asReadOnlyBuffer());
        journal.add(entry);
        List<CommandResult> referenceResults = reference.apply(entry);
        List<CommandResult> expected = model.apply(entry, referenceResults);
        for (int i = 0; i < commands.size(); i++) {
          if (commands.get(i) instanceof DataCommand.Compact
              && referenceResults.get(i).equals(CommandResult.DONE)) {
            compactions++;
          }
        }
        assertThat(referenceResults).as(description).isEqualTo(expected);
        assertThat(stateMachine.apply(entry)).as(description).isEqualTo(expected);
      }

      void beginCheckpoint() {
        capture = stateMachine.capture();
        captureIndex = journal.size();
      }

      void finishCheckpoint() throws IOException {
        if (capture == null) {
          return;
        }
        Capture captured = capture;
        capture = null;
        captured.force();
        checkpoint = Optional.of(captured.state());
        checkpointIndex = captureIndex;
        for (var file : captured.files()) {
          assertThat(disk.sizeBytes(BROKER_DIR.resolve(file.path())))
              .as(description)
              .isGreaterThanOrEqualTo(file.lengthBytes());
        }
        captured.obsoleteFiles().release();
      }

      void assertMatchesReference() throws IOException {
        assertThat(stateMachine.capture().state())
            .as(description)
            .isEqualTo(reference.capture().state());
        beginCheckpoint();
        finishCheckpoint();
        List<Path> owned = stateMachine.ownedDirectories();
        assertThat(owned).as(description).hasSize(stateMachine.partitions().size());
        for (PartitionReplica replica : stateMachine.partitions()) {
          Path directory =
              stateMachine
                  .reader()
                  .logInfo(replica.topicId(), replica.partition())
                  .orElseThrow()
                  .directory();
          assertThat(owned).as(description).contains(directory);
        }
      }
    }
  }

  /**
   * Generates random commands for three topic names. Topics are deleted and recreated, which can
   * move their partitions to the other data group.
   */
  private static final class CommandGenerator {
    private record Topic(UUID id, String name) {}

    private final Random random;
    private final List<Topic> currentTopics = new ArrayList<>();
    private int counter;
    private long nextProducerId = 4;

    CommandGenerator(Random random) {
      this.random = random;
      for (String name : List.of("a", "b", "a-0")) {
        currentTopics.add(new Topic(new UUID(0, counter++), name));
      }
    }

    DataCommand nextCommand(int group, DataGroupModel model, DataGroupStateMachine replica) {
      Topic topic = currentTopics.get(random.nextInt(currentTopics.size()));
      UUID id = topic.id();
      int partition = (int) ((id.getLeastSignificantBits() + group) % 2 + 2L * random.nextInt(2));
      long endOffset = model.endOffset(new PartitionId(id, partition));
      return switch (random.nextInt(18)) {
        case 15 ->
            new DataCommand.RestorePartition(
                id, topic.name(), partition, randomConfig(), random.nextInt(30));
        case 16, 17 ->
            new DataCommand.AppendAt(
                id,
                partition,
                Math.max(0, endOffset + random.nextInt(-1, 2)),
                randomBatch(),
                List.of());
        case 0, 1, 2 ->
            new DataCommand.CreatePartition(id, topic.name(), partition, randomConfig());
        case 3 -> new DataCommand.AlterPartition(id, partition, randomConfig());
        case 4 ->
            new DataCommand.AdvanceLogStartOffset(id, partition, random.nextLong(endOffset + 3));
        case 5 -> {
          int topicIndex = currentTopics.indexOf(topic);
          if (random.nextBoolean()) {
            currentTopics.set(topicIndex, new Topic(new UUID(0, counter++), topic.name()));
          }
          yield new DataCommand.DropPartition(id, partition);
        }
        case 6, 7, 8 -> randomCompaction(id, partition, replica.partitions());
        case 9 ->
            random.nextInt(10) > 0
                ? new DataCommand.Append(id, partition, randomBatch(), Optional.empty())
                : randomProducerCleanup();
        case 10, 11 ->
            new DataCommand.Append(
                id,
                partition,
                randomBatch(),
                Optional.of(randomDedupToken(model, new PartitionId(id, partition))));
        default -> new DataCommand.Append(id, partition, randomBatch(), Optional.empty());
      };
    }

    private DataCommand randomProducerCleanup() {
      return random.nextBoolean()
          ? new DataCommand.ExpireProducers(List.of(random.nextLong(1, nextProducerId)))
          : new DataCommand.EvictSequences(Long.MAX_VALUE, random.nextInt(3));
    }

    /**
     * Returns a token that starts, repeats or continues a sequence, or is invalid. Occasionally
     * introduces a new producer.
     */
    private SequenceDedupToken randomDedupToken(DataGroupModel model, PartitionId id) {
      if (random.nextInt(20) == 0) {
        nextProducerId++;
      }
      long producer = random.nextLong(Math.max(1, nextProducerId - 3), nextProducerId);
      long sequence = random.nextLong(6);
      Optional<SequenceProgress> progress = model.progress(id, producer, sequence);
      Mark before =
          progress.isPresent() && random.nextBoolean() ? progress.get().mark() : Mark.START;
      Mark after = new Mark(before.line() + 1 + random.nextInt(2), random.nextInt(3));
      return new SequenceDedupToken(
          ProducerKey.ofHttp(producer),
          sequence,
          before,
          after,
          random.nextLong(1000),
          Owner.ANONYMOUS);
    }

    /**
     * Returns a command that compacts some closed segments of a random partition, or an arbitrary
     * offset range if no partition has closed segments.
     */
    private DataCommand randomCompaction(
        UUID fallbackTopic, int fallbackPartition, Collection<PartitionReplica> replicas) {
      UUID id = fallbackTopic;
      int partition = fallbackPartition;
      long from = 0;
      long to = 5;
      List<PartitionReplica> candidates = new ArrayList<>(replicas);
      candidates.removeIf(replica -> replica.segments().size() < 2);
      if (!candidates.isEmpty()) {
        PartitionReplica replica = candidates.get(random.nextInt(candidates.size()));
        id = replica.topicId();
        partition = replica.partition();
        List<SegmentSummary> segments = replica.segments();
        int first = random.nextInt(segments.size() - 1);
        from = segments.get(first).baseOffset();
        to = segments.get(first + 1 + random.nextInt(segments.size() - 1 - first)).baseOffset();
      }
      RetainedOffsets.Builder retained = new RetainedOffsets.Builder(from);
      for (long offset = from; offset < to; offset++) {
        if (DataGroupModel.survivesCompaction(offset)) {
          retained.retain(offset);
        } else {
          retained.remove(offset);
        }
      }
      Compression compression = random.nextBoolean() ? Compression.LZ4 : Compression.NONE;
      return new DataCommand.Compact(
          id, partition, new Compaction(from, to, compression, retained.build()));
    }

    private PartitionConfig randomConfig() {
      return TestPartitionConfigs.of(200 + random.nextInt(800), 1500, -1, -1, random.nextBoolean());
    }

    private ByteBuffer randomBatch() {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      for (int i = random.nextInt(5); i >= 0; i--) {
        String value = "v" + counter++;
        builder.append(
            counter, null, ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)), List.of());
      }
      return builder.build();
    }
  }
}
