package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What one replica's checkpoints leave of its files and its journal. */
class ReplicaCheckpointsTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision engine = new FakeDivision(network, spec, 1);
  private final FilesState state = new FilesState();
  private GroupReplica replica;
  private ReplicaCheckpoints checkpoints;

  /** A state that makes a file for each entry and gives some up. For one thread. */
  private static final class FilesState implements ReplicatedState {
    /** The files that the state uses, by the index of their entry. */
    private final Set<Long> used = new HashSet<>();

    /** All files, as no checkpoint may have let them go yet. */
    private final Set<Long> present = new HashSet<>();

    @Override
    public void restore(Optional<byte[]> checkpoint) {}

    @Override
    public ByteBuffer apply(Entry entry) {
      used.removeIf(file -> (file + entry.index()) % 3 == 0);
      used.add(entry.index());
      present.add(entry.index());
      return ByteBuffer.allocate(0);
    }

    @Override
    public Capture capture() {
      List<PinnedFile> files =
          used.stream().map(file -> new PinnedFile(Path.of("files", "" + file), 1)).toList();
      Set<Long> unused = new HashSet<>(present);
      unused.removeAll(used);
      return new Capture() {
        @Override
        public void force() {}

        @Override
        public byte[] state() {
          return new byte[0];
        }

        @Override
        public List<PinnedFile> files() {
          return files;
        }

        @Override
        public void durable() {
          present.removeAll(unused);
        }
      };
    }

    boolean hasAllOf(Checkpoint checkpoint) {
      return checkpoint.files().stream()
          .allMatch(file -> present.contains(Long.valueOf(file.path().getFileName().toString())));
    }

    @Override
    public List<Path> ownedDirectories() {
      return List.of();
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void aReplicaWithoutAnyEntry() throws Exception {
    checkpoints = checkpointsOn(new SystemDisk());
    engine.commitsOfOthers.put(2, Long.MAX_VALUE);
  }

  private ReplicaCheckpoints checkpointsOn(Disk disk) throws Exception {
    replica = engine.replica(directory, state, (_, _, _) -> {});
    ReplicaFiles files = new ReplicaFiles(directory, spec);
    disk.createDirectories(files.journal());
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), spec.id());
    RaftBrokerConfig config =
        new RaftBrokerConfig(
            1,
            directory,
            network,
            disk,
            InstantSource.system(),
            TestCluster.rareCheckpoints(),
            true);
    return new ReplicaCheckpoints(replica, store, config, files.journal());
  }

  private void apply(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      engine.append(1);
      engine.committed = engine.journal.lastKey();
      engine.apply(engine.committed).get();
    }
  }

  /** Every checkpoint file that a start may use. */
  private List<Checkpoint> wholeOnDisk() throws IOException {
    List<Checkpoint> whole = new ArrayList<>();
    for (Path path : new SystemDisk().list(new ReplicaFiles(directory, spec).checkpoints())) {
      Checkpoint.parse(spec.id(), Files.readAllBytes(path)).ifPresent(whole::add);
    }
    return whole;
  }

  private void damageNewest() throws IOException {
    Path newest = new SystemDisk().list(new ReplicaFiles(directory, spec).checkpoints()).getLast();
    byte[] bytes = Files.readAllBytes(newest);
    bytes[20] ^= 1;
    Files.write(newest, bytes);
  }

  @Test
  void aSecondCheckpointKeepsWhatTheFirstNeeds() throws Exception {
    apply(10);
    checkpoints.take();
    apply(10);
    checkpoints.take();

    assertThat(wholeOnDisk()).extracting(Checkpoint::index).containsExactly(9L, 19L);
    assertThat(wholeOnDisk()).allMatch(state::hasAllOf);
    assertThat(engine.journal.firstKey()).isEqualTo(9);
  }

  /** Otherwise, a process that is killed every few seconds replays more at each start. */
  @Test
  void aLongReplayEndsWithACheckpoint() throws Exception {
    replica.onLeaderContact(1_199);
    apply(1_100);
    checkpoints.takeIfDue();
    assertThat(wholeOnDisk()).as("in the middle of the replay").isEmpty();

    apply(100);
    checkpoints.takeIfDue();
    apply(1_100);
    checkpoints.takeIfDue();

    assertThat(wholeOnDisk()).extracting(Checkpoint::index).containsExactly(1_199L);
  }

  @Test
  void aShortReplayCostsNoCheckpoint() throws Exception {
    replica.onLeaderContact(9);
    apply(10);

    checkpoints.takeIfDue();

    assertThat(wholeOnDisk()).isEmpty();
  }

  @Test
  void aMemberThatWasNeverHeardOfKeepsTheWholeJournal() throws Exception {
    engine.commitsOfOthers.clear();

    for (int i = 0; i < 4; i++) {
      apply(10);
      checkpoints.take();
    }

    assertThat(engine.journal.firstKey()).isZero();
  }

  /** The engine purges journal files on a thread of its own. */
  @Test
  void aJournalFileMayGoWhileItsSizeIsAsked() throws Exception {
    Path journal = new ReplicaFiles(directory, spec).journal();
    Path purged = journal.resolve("log_0-3");
    checkpoints =
        checkpointsOn(
            HookedDisk.before(
                (operation, path) -> {
                  if (operation.equals("sizeBytes") && path.equals(purged)) {
                    Files.delete(purged);
                  }
                }));
    Files.writeString(purged, "entries");
    apply(10);

    checkpoints.take();

    assertThat(purged).doesNotExist();
    assertThat(wholeOnDisk()).hasSize(1);
  }

  @Test
  void aPinnedCheckpointThatIsDamagedIsReplacedByTwoWholeOnes() throws Exception {
    apply(10);
    checkpoints.take();
    apply(10);
    checkpoints.take();
    damageNewest();

    Checkpoint pinned = checkpoints.pin();

    assertThat(pinned.index()).isEqualTo(19);
    assertThat(wholeOnDisk()).hasSize(2).allMatch(state::hasAllOf);
  }

  /** Rebuilds pin checkpoints while others are taken. The same one may be pinned twice. */
  @Test
  void whateverAStartOrARebuildMayUseIsThereInFull() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    List<Checkpoint> pinned = new ArrayList<>();
    apply(1);
    for (int step = 0; step < 400; step++) {
      switch (random.nextInt(8)) {
        case 0 -> checkpoints.take();
        case 1 -> {
          checkpoints.take();
          if (random.nextInt(3) == 0) {
            damageNewest();
          }
          pinned.add(checkpoints.pin());
          assertThat(wholeOnDisk()).as("seed=%d step=%d", seed, step).isNotEmpty();
        }
        case 2 -> {
          if (!pinned.isEmpty()) {
            checkpoints.unpin(pinned.remove(random.nextInt(pinned.size())));
          }
        }
        default -> apply(1 + random.nextInt(3));
      }

      List<Checkpoint> usable = wholeOnDisk();
      usable.addAll(pinned);
      long first = engine.journal.firstKey();
      assertThat(usable)
          .as("seed=%d step=%d journal=%d", seed, step, first)
          .allMatch(state::hasAllOf)
          .allMatch(each -> first <= each.index() + 1);
    }
    for (Checkpoint each : pinned) {
      checkpoints.unpin(each);
    }
    apply(1);
    checkpoints.take();
    apply(1);
    checkpoints.take();

    assertThat(wholeOnDisk()).hasSize(2);
    assertThat(engine.journal).as("seed=%d", seed).hasSizeLessThan(5);
    assertThat(state.present)
        .as("seed=%d", seed)
        .hasSizeLessThan(engine.journal.lastKey().intValue());
  }
}
