package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ErasureDeadline;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which state files and journal entries a replica retains for its checkpoints. */
class ReplicaCheckpointsTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision ratis = new FakeDivision(network, spec, 1);
  private final FilePerEntryState state = new FilePerEntryState();
  private GroupReplica replica;
  private ReplicaCheckpoints checkpoints;
  private boolean enforcesErasure;
  private ByteString payload = ByteString.EMPTY;

  /**
   * A state machine that simulates creating a file for each entry and making some older files
   * obsolete. Not thread-safe.
   */
  private static final class FilePerEntryState implements ReplicatedState {
    /** The files that the current state references, identified by entry index. */
    private final Set<Long> referencedFiles = new HashSet<>();

    /** All files, including obsolete ones that no checkpoint has released yet. */
    private final Set<Long> existingFiles = new HashSet<>();

    private long fileBytes = 1;
    private int stateBytes;

    @Override
    public void restore(Optional<byte[]> checkpoint) {}

    @Override
    public ByteBuffer apply(Entry entry) {
      referencedFiles.removeIf(file -> (file + entry.index()) % 3 == 0);
      referencedFiles.add(entry.index());
      existingFiles.add(entry.index());
      return ByteBuffer.allocate(0);
    }

    @Override
    public Capture capture() {
      List<PinnedFile> files =
          referencedFiles.stream()
              .map(file -> new PinnedFile(Path.of("files", "" + file), 1))
              .toList();
      Set<Long> obsoleteFiles = new HashSet<>(existingFiles);
      obsoleteFiles.removeAll(referencedFiles);
      return new Capture() {
        @Override
        public void force() {}

        @Override
        public byte[] state() {
          return new byte[stateBytes];
        }

        @Override
        public List<PinnedFile> files() {
          return files;
        }

        @Override
        public ObsoleteFiles obsoleteFiles() {
          return () -> existingFiles.removeAll(obsoleteFiles);
        }
      };
    }

    @Override
    public long obsoleteBytes() {
      return (existingFiles.size() - referencedFiles.size()) * fileBytes;
    }

    boolean hasAllFilesOf(Checkpoint checkpoint) {
      return checkpoint.files().stream()
          .allMatch(
              file -> existingFiles.contains(Long.valueOf(file.path().getFileName().toString())));
    }

    @Override
    public List<Path> ownedDirectories() {
      return List.of();
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void createEmptyReplica() throws Exception {
    checkpoints = createCheckpoints(new SystemDisk());
    ratis.peerCommitIndexes.put(2, Long.MAX_VALUE);
  }

  private ReplicaCheckpoints createCheckpoints(Disk disk) throws Exception {
    return createCheckpoints(disk, TestCluster.withManualCheckpoints());
  }

  private ReplicaCheckpoints createCheckpoints(Disk disk, ReplicationSettings settings)
      throws Exception {
    replica = ratis.createReplica(directory, state, (_, _, _) -> {});
    ReplicaFiles files = new ReplicaFiles(directory, spec);
    disk.createDirectories(files.journal());
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), spec.id());
    RaftBrokerConfig config =
        new RaftBrokerConfig(
            1,
            directory,
            network,
            disk,
            GuardedClock.withoutHistory(InstantSource.system()),
            settings,
            true,
            CopyContext.withoutReserve(),
            enforcesErasure);
    return new ReplicaCheckpoints(replica, store, config, files.journal());
  }

  private void apply(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      ratis.append(1);
      ratis.commitIndex = ratis.journal.lastKey();
      ratis.apply(ratis.commitIndex, payload).get();
    }
  }

  /** Reads all intact checkpoint files, any of which recovery may use. */
  private List<Checkpoint> intactCheckpoints() throws IOException {
    List<Checkpoint> intact = new ArrayList<>();
    for (Path path : new SystemDisk().list(new ReplicaFiles(directory, spec).checkpoints())) {
      Checkpoint.parse(spec.id(), Files.readAllBytes(path)).ifPresent(intact::add);
    }
    return intact;
  }

  private void corruptNewestCheckpoint() throws IOException {
    Path newest = new SystemDisk().list(new ReplicaFiles(directory, spec).checkpoints()).getLast();
    byte[] bytes = Files.readAllBytes(newest);
    bytes[20] ^= 1;
    Files.write(newest, bytes);
  }

  @Test
  void nearlyFullDiskShortensTheIntervalWhileCheckpointsFreeSpace() throws Exception {
    Duration soon = TestCluster.withManualCheckpoints().checkpointInterval().dividedBy(30);
    network.setLowDiskCheck(_ -> true);
    apply(1);
    assertThat(checkpoints.timeUntilDue()).isGreaterThan(soon);

    apply(10);

    assertThat(checkpoints.timeUntilDue()).isLessThanOrEqualTo(soon);
    network.setLowDiskCheck(_ -> false);
    assertThat(checkpoints.timeUntilDue()).isGreaterThan(soon);
  }

  /** Takes two checkpoints of a large state. The checkpoint interval has always elapsed. */
  private void checkpointLargeState(ErasureDeadline deadline) throws Exception {
    ReplicationSettings manual = TestCluster.withManualCheckpoints();
    var settings =
        new ReplicationSettings(
            manual.electionTimeoutMin(),
            manual.electionTimeoutMax(),
            manual.firstElectionTimeoutMin(),
            manual.firstElectionTimeoutMax(),
            manual.journalSegmentBytes(),
            manual.journalPreallocateBytes(),
            manual.checkpointIntervalBytes(),
            Duration.ZERO,
            manual.lagRetentionBytes(),
            manual.lagRetentionEntries(),
            manual.stallTimeout(),
            manual.leaderBalanceInterval(),
            deadline);
    checkpoints = createCheckpoints(new SystemDisk(), settings);
    state.stateBytes = 500_000;
    payload = ByteString.copyFrom(new byte[10_000]);
    apply(1);
    checkpoints.takeUntilBothCover(0);
  }

  private long applyAndReturnLatestCheckpoint(int entries) throws Exception {
    for (int i = 0; i < entries; i++) {
      apply(1);
      checkpoints.takeIfDue();
    }
    return intactCheckpoints().getLast().index();
  }

  @Test
  void largeCheckpointWaitsUntilTheEntriesAreAboutAsLarge() throws Exception {
    checkpointLargeState(ErasureDeadline.DEFAULT);

    assertThat(applyAndReturnLatestCheckpoint(40)).isZero();
    assertThat(applyAndReturnLatestCheckpoint(10)).isBetween(41L, 50L);
    assertThat(ratis.journal.firstKey()).as("purged by a second one").isGreaterThan(40);
  }

  @Test
  void largeCheckpointDoesNotWaitIfItFreesAsMuchSpace() throws Exception {
    checkpointLargeState(ErasureDeadline.DEFAULT);
    state.fileBytes = 500_000;

    assertThat(applyAndReturnLatestCheckpoint(3)).isEqualTo(3);
  }

  @Test
  void largeCheckpointDoesNotWaitOnANearlyFullDisk() throws Exception {
    checkpointLargeState(ErasureDeadline.DEFAULT);
    network.setLowDiskCheck(_ -> true);

    assertThat(applyAndReturnLatestCheckpoint(3)).isEqualTo(3);
  }

  @Test
  void largeCheckpointWaitsOnlyForAPartOfTheErasureDeadline() throws Exception {
    checkpointLargeState(new ErasureDeadline(Duration.ofNanos(16)));

    assertThat(applyAndReturnLatestCheckpoint(1)).isOne();
  }

  @Test
  void secondCheckpointRetainsFilesAndEntriesNeededByFirst() throws Exception {
    apply(10);
    checkpoints.take();
    apply(10);
    checkpoints.take();

    assertThat(intactCheckpoints()).extracting(Checkpoint::index).containsExactly(9L, 19L);
    assertThat(intactCheckpoints()).allMatch(state::hasAllFilesOf);
    assertThat(ratis.journal.firstKey()).isEqualTo(9);
  }

  /**
   * Otherwise, a process that is killed every few seconds would replay more entries at each
   * restart.
   */
  @Test
  void longReplayTriggersCheckpoint() throws Exception {
    replica.onLeaderContact(1_199);
    apply(1_100);
    checkpoints.takeIfDue();
    assertThat(intactCheckpoints()).as("in the middle of the replay").isEmpty();

    apply(100);
    checkpoints.takeIfDue();
    apply(1_100);
    checkpoints.takeIfDue();

    assertThat(intactCheckpoints()).extracting(Checkpoint::index).containsExactly(1_199L, 1_199L);
  }

  @Test
  void longReplayPurgesTheReplayedEntries() throws Exception {
    replica.onLeaderContact(1_199);
    apply(1_200);

    checkpoints.takeIfDue();

    assertThat(ratis.journal.firstKey()).isEqualTo(1_199);
  }

  /** Pins a checkpoint for a backup, and then makes some of its files obsolete. */
  private Checkpoint pinForBackupAndAdvance() throws Exception {
    apply(10);
    Checkpoint pinned = checkpoints.pinFiles();
    for (int i = 0; i < 2; i++) {
      apply(10);
      checkpoints.take();
    }
    assertThat(state.hasAllFilesOf(pinned)).isTrue();
    assertThat(ratis.journal.firstKey()).isGreaterThan(pinned.index());
    return pinned;
  }

  @Test
  void backupPinsFilesUntilTheDiskIsLow() throws Exception {
    Checkpoint pinned = pinForBackupAndAdvance();
    checkpoints.takeIfDue();
    assertThat(state.hasAllFilesOf(pinned)).isTrue();

    network.setLowDiskCheck(_ -> true);
    checkpoints.takeIfDue();

    assertThat(state.hasAllFilesOf(pinned)).isFalse();
  }

  @Test
  void backupPinsFilesOnlyWithinTheErasureDeadline() throws Exception {
    var deadline = new ErasureDeadline(Duration.ofNanos(16));
    checkpoints =
        createCheckpoints(
            new SystemDisk(), TestCluster.withManualCheckpoints().withErasureDeadline(deadline));
    Checkpoint pinned = pinForBackupAndAdvance();

    checkpoints.takeIfDue();

    assertThat(state.hasAllFilesOf(pinned)).isFalse();
  }

  @Test
  void shortReplayDoesNotTriggerCheckpoint() throws Exception {
    replica.onLeaderContact(9);
    apply(10);

    checkpoints.takeIfDue();

    assertThat(intactCheckpoints()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 9"})
  void expiredEntriesAreRetainedForLaggingMemberUnlessErasureIsEnforced(
      boolean isEnforced, long firstRetained) throws Exception {
    enforcesErasure = isEnforced;
    var deadline = new ErasureDeadline(Duration.ofNanos(16));
    var settings = TestCluster.withManualCheckpoints().withErasureDeadline(deadline);
    checkpoints = createCheckpoints(new SystemDisk(), settings);
    ratis.entryData = new Envelope(1, -1, 0, 0, 0, ByteString.EMPTY).toBytes();
    ratis.peerCommitIndexes.put(2, 5L);
    apply(10);

    checkpoints.takeUntilBothCover(9);
    checkpoints.takeIfDue();

    assertThat(ratis.journal.firstKey()).isEqualTo(firstRetained);
    if (!isEnforced) {
      assertThat(checkpoints.erasureOverdue()).isPositive();
    }
  }

  @Test
  void journalIsNotPurgedWhileMemberCommitIndexIsUnknown() throws Exception {
    ratis.peerCommitIndexes.clear();

    for (int i = 0; i < 4; i++) {
      apply(10);
      checkpoints.take();
    }

    assertThat(ratis.journal.firstKey()).isZero();
  }

  /** Ratis purges journal segments on a separate thread. */
  @Test
  void checkpointToleratesSegmentPurgedWhileReadingItsSize() throws Exception {
    Path journal = new ReplicaFiles(directory, spec).journal();
    Path purgedSegment = journal.resolve("log_0-3");
    checkpoints =
        createCheckpoints(
            HookedDisk.before((operation, path) -> {
              if (operation.equals("sizeBytes") && path.equals(purgedSegment)) {
                Files.delete(purgedSegment);
              }
            }));
    Files.writeString(purgedSegment, "entries");
    apply(10);

    checkpoints.take();

    assertThat(purgedSegment).doesNotExist();
    assertThat(intactCheckpoints()).hasSize(1);
  }

  @Test
  void pinningCorruptCheckpointReplacesItWithTwoIntactOnes() throws Exception {
    apply(10);
    checkpoints.take();
    apply(10);
    checkpoints.take();
    corruptNewestCheckpoint();

    Checkpoint pinned = checkpoints.pin();

    assertThat(pinned.index()).isEqualTo(19);
    assertThat(intactCheckpoints()).hasSize(2).allMatch(state::hasAllFilesOf);
  }

  /** Rebuilds pin checkpoints while new ones are taken. The same checkpoint may be pinned twice. */
  @Test
  void retainedAndPinnedCheckpointsKeepTheirFilesAndEntries() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    List<Checkpoint> pinned = new ArrayList<>();
    apply(1);
    for (int step = 0; step < 400; step++) {
      switch (random.nextInt(8)) {
        case 0 -> checkpoints.take();
        case 1 -> {
          checkpoints.take();
          if (random.nextInt(3) == 0) {
            corruptNewestCheckpoint();
          }
          pinned.add(checkpoints.pin());
          assertThat(intactCheckpoints()).as("seed=%d step=%d", seed, step).isNotEmpty();
        }
        case 2 -> {
          if (!pinned.isEmpty()) {
            checkpoints.unpin(pinned.remove(random.nextInt(pinned.size())));
          }
        }
        default -> apply(1 + random.nextInt(3));
      }

      List<Checkpoint> usable = intactCheckpoints();
      usable.addAll(pinned);
      long firstIndex = ratis.journal.firstKey();
      assertThat(usable)
          .as("seed=%d step=%d journal=%d", seed, step, firstIndex)
          .allMatch(state::hasAllFilesOf)
          .allMatch(checkpoint -> firstIndex <= checkpoint.index() + 1);
    }
    for (Checkpoint checkpoint : pinned) {
      checkpoints.unpin(checkpoint);
    }
    apply(1);
    checkpoints.take();
    apply(1);
    checkpoints.take();

    assertThat(intactCheckpoints()).hasSize(2);
    assertThat(ratis.journal).as("seed=%d", seed).hasSizeLessThan(5);
    assertThat(state.existingFiles)
        .as("seed=%d", seed)
        .hasSizeLessThan(ratis.journal.lastKey().intValue());
  }

  @Test
  void replicasOnOtherNodesDoNotReduceJournalRetention() throws Exception {
    network.join(new FakeLink(1));
    for (int group = 2; group < 2_000; group++) {
      network.add(new GroupSpec(group, new UUID(0, group), List.of(4, 5, 6), 4));
    }

    assertThat(network.localReplicaCount()).isEqualTo(1);
    assertThat(checkpoints.maxRetainedEntries())
        .isEqualTo(TestCluster.withManualCheckpoints().lagRetentionEntries());
  }
}
