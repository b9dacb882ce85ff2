package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestTime;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the progress and the rate of scrubbing, with one broker on a simulated disk. */
class ScrubberTest {
  private static final UUID TOPIC = new UUID(1, 1);
  private static final int PARTITIONS = 4;
  private static final int SEGMENT_BYTES = 2_000;

  /** So slow that only overdue bytes are read. */
  private static final long SLOW = 0;

  private static final long FAST = Long.MAX_VALUE / 2;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final ScrubFile file = new ScrubFile(disk, Path.of("/scrub"));
  private final AtomicLong nowMs = new AtomicLong(1_000_000);
  private DataGroupStateMachine group;
  private boolean isRunning = true;
  private long index;
  private long totalBytes;

  @BeforeEach
  void fillPartitions() throws IOException {
    group =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/broker-1")),
            new OpenFileCache(1),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    group.restore(Optional.empty());
    var config = TestPartitionConfigs.of(SEGMENT_BYTES, Long.MAX_VALUE, -1, -1, false);
    for (int partition = 0; partition < PARTITIONS; partition++) {
      apply(new DataCommand.CreatePartition(TOPIC, "t", partition, config));
      for (int i = 0; i < 40; i++) {
        var builder = new RecordBatchBuilder(Compression.NONE);
        builder.append(0, null, ByteBuffer.allocate(400), List.of());
        apply(new DataCommand.Append(TOPIC, partition, builder.build(), Optional.empty()));
      }
    }
    totalBytes = group.partitions().stream().mapToLong(PartitionReplica::localBytes).sum();
  }

  @Test
  void passEndsInTimeUnderLoadWhateverTheThrottlerAllows() {
    Scrubber scrubber = start(SLOW, true);

    advance(scrubber, 5);
    assertThat(scrubber.stats().bytes()).isBetween(totalBytes / 2, totalBytes / 2 + SEGMENT_BYTES);
    advance(scrubber, 6);

    assertThat(scrubber.age()).isLessThan(Duration.ofDays(1));
  }

  @Test
  void passResumesInItsSegmentAfterACrash() {
    Scrubber crashed = start(SLOW, false);
    advance(crashed, 6);

    Scrubber restarted = start(FAST, false);

    assertThat(crashed.stats().bytes() + restarted.stats().bytes())
        .isBetween(totalBytes, totalBytes + SEGMENT_BYTES);
    assertThat(restarted.age()).isZero();
  }

  @Test
  void restartKeepsTheAgeAndBeginsNoPassEarly() {
    start(FAST, false).close();
    nowMs.addAndGet(5_000);

    Scrubber restarted = start(FAST, false);

    assertThat(restarted.age()).isEqualTo(Duration.ofSeconds(5));
    assertThat(restarted.stats().bytes()).isZero();
    nowMs.addAndGet(BrokerScrub.MIN_PASS_INTERVAL.toMillis());
    restarted.step();
    assertThat(restarted.stats().bytes()).isEqualTo(totalBytes);
  }

  @Test
  void passWaitsForAStoppedBroker() {
    Scrubber scrubber = start(SLOW, false);
    advance(scrubber, 5);
    long readBytes = scrubber.stats().bytes();

    isRunning = false;
    advance(scrubber, 15);
    assertThat(scrubber.stats().bytes()).isEqualTo(readBytes);
    assertThat(scrubber.age()).isEqualTo(BrokerScrub.MAX_PASS_DURATION.multipliedBy(2));

    isRunning = true;
    advance(scrubber, 7);
    assertThat(scrubber.age()).isLessThan(Duration.ofDays(1));
  }

  @Test
  void deletedPartitionDoesNotKeepAPassFromCompleting() throws IOException {
    Scrubber scrubber = start(SLOW, false);
    advance(scrubber, 3);

    apply(new DataCommand.DropPartition(TOPIC, 1));
    advance(scrubber, 7);

    assertThat(scrubber.age()).isLessThan(Duration.ofDays(2));
  }

  @Test
  void unreadablePartitionBlocksNoOtherAndLeavesThePassIncomplete() throws IOException {
    disk.deleteTree(Path.of("/broker-1/topics/t-0"));
    Scrubber scrubber = start(FAST, false);

    nowMs.addAndGet(1_000);
    for (int i = 0; i < BrokerScrub.MAX_ATTEMPTS; i++) {
      scrubber.step();
    }

    assertThat(scrubber.stats().bytes()).isEqualTo(totalBytes / PARTITIONS * (PARTITIONS - 1));
    assertThat(scrubber.age()).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void corruptFileBeginsANewPass() throws IOException {
    start(FAST, false).close();
    byte[] bytes = disk.readAll(file.path());
    bytes[bytes.length - 1] ^= 1;
    disk.writeDurably(file.path(), bytes);

    assertThat(start(FAST, false).stats().bytes()).isEqualTo(totalBytes);
  }

  @Test
  void fileMatchesGoldenBytes() throws IOException {
    var idle = new ScrubProgress(5, 9, Optional.empty());
    var position = new ScrubProgress.Position(new PartitionId(TOPIC, 2), 7, true);
    Map<Integer, ScrubProgress> progress = Map.of(1, idle, 2, idle.at(position));

    file.write(progress);

    assertThat(file.read()).isEqualTo(progress);
    Golden golden = Golden.named("scrub-file");
    golden.add("scrub", disk.readAll(file.path()));
    golden.verify();
  }

  /** Starts a scrubber from the file, and runs its first step. */
  private Scrubber start(long bytesPerSecond, boolean isBusy) {
    var scrubber =
        new Scrubber(
            "test",
            () -> Map.of(1, isRunning ? List.of(group) : List.of()),
            new TestTime(nowMs::get),
            file,
            () -> isBusy,
            new ScrubThrottler(bytesPerSecond));
    scrubber.load();
    scrubber.step();
    return scrubber;
  }

  /** Runs one step after each tenth of the maximum duration of a pass. */
  private void advance(Scrubber scrubber, int tenths) {
    for (int i = 0; i < tenths; i++) {
      nowMs.addAndGet(BrokerScrub.MAX_PASS_DURATION.toMillis() / 10);
      scrubber.step();
    }
  }

  private void apply(DataCommand command) throws IOException {
    assertThat(
            group.apply(
                TestEntries.of(++index, 1, nowMs.get(), DataEntryCodec.encode(List.of(command)))))
        .hasSize(1);
  }
}
