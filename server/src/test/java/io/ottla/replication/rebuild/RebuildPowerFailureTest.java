package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a rebuild recovers from a power failure after any disk operation. */
@Tag("merge")
class RebuildPowerFailureTest {
  private static final GroupSpec SPEC = new GroupSpec(1, new UUID(1, 1), List.of(1, 2, 3), 1);
  private static final Path LEADER = Path.of("/d/broker-1");
  private static final Path BROKER = Path.of("/d/broker-2");
  private static final ReplicaFiles FILES = new ReplicaFiles(BROKER, SPEC);
  private static final Path STATE_FILE = Path.of("registers/group-1/entries");
  private static final List<Path> OWNED_DIRECTORIES =
      List.of(Path.of("registers/group-1"), Path.of("registers/dropped"));
  private static final Checkpoint OLD_CHECKPOINT = checkpoint(1, 9, 50);
  private static final Checkpoint NEW_CHECKPOINT = checkpoint(2, 50, 100);

  private static Checkpoint checkpoint(long term, long index, long sizeBytes) {
    return new Checkpoint(
        SPEC.id(),
        term,
        index,
        List.of(new PinnedFile(STATE_FILE, sizeBytes)),
        ByteBuffer.allocate(16));
  }

  private static SimulatedDisk diskWithLaggingReplica() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    write(disk, LEADER.resolve(STATE_FILE), 100);
    write(disk, BROKER.resolve(STATE_FILE), 50);
    write(disk, BROKER.resolve("registers/dropped/entries"), 50);
    write(disk, FILES.journal().resolve("log_0-4"), 30);
    write(disk, FILES.journal().resolve("log_inprogress_5"), 30);
    disk.writeDurably(
        FILES.journal().resolve(VoteFile.NAME),
        "term=1\nvotedFor=other\n".getBytes(StandardCharsets.UTF_8));
    new CheckpointStore(disk, FILES.checkpoints(), SPEC.id()).write(OLD_CHECKPOINT);
    fsyncDirectories(disk, Path.of("/"));
    return disk;
  }

  private static void write(Disk disk, Path path, int sizeBytes) throws IOException {
    disk.createDirectories(path.getParent());
    try (DiskFile file = disk.open(path, OpenMode.CREATE)) {
      file.write(ByteBuffer.allocate(sizeBytes), 0);
      file.force();
    }
  }

  /** Recursively fsyncs directories. The files in them have already been fsynced. */
  private static void fsyncDirectories(Disk disk, Path path) throws IOException {
    List<Path> children;
    try {
      children = disk.list(path);
    } catch (NotDirectoryException e) {
      return;
    }
    for (Path child : children) {
      fsyncDirectories(disk, child);
    }
    disk.forceDirectory(path);
  }

  private record FakeSource(Disk disk, Checkpoint checkpoint) implements ReplicaSource {
    @Override
    public int brokerId() {
      return 1;
    }

    @Override
    public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
      try (DiskFile diskFile = disk.open(LEADER.resolve(file.path()), OpenMode.READ)) {
        return diskFile.read(target, positionBytes);
      }
    }

    @Override
    public void close() {}
  }

  private static void rebuild(Disk disk) throws IOException {
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
    rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), FileCheck.NONE, true, (_, _, _) -> {});
    rebuild.commit(OWNED_DIRECTORIES, 2, "self");
    assertThat(rebuild.finish()).isTrue();
  }

  /**
   * The default directory name becomes available when another group drops the partition that uses
   * it.
   */
  @Test
  void copyIsInvalidatedIfTargetDirectoryChanges() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    List<PinnedFile> files = new ArrayList<>();
    for (String name : List.of("metadata", "entries")) {
      Path file = Path.of("registers/group-1").resolve(name);
      write(disk, LEADER.resolve(file), 10);
      files.add(new PinnedFile(file, 10));
    }
    Checkpoint checkpoint = new Checkpoint(SPEC.id(), 2, 50, files, ByteBuffer.allocate(16));
    FileCheck check =
        new FileCheck() {
          private boolean isNameFree;

          @Override
          public void verifyCopy(PinnedFile file, Path copy) {
            isNameFree = true;
          }

          @Override
          public Path targetDirectory(Path directory) {
            return isNameFree ? directory : Path.of("registers/longer-name");
          }
        };
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});

    rebuild.copy(new FakeSource(disk, checkpoint), check, true, (_, _, _) -> {});

    assertThat(rebuild.areTargetsUnchanged()).isFalse();
  }

  /**
   * Asserts that the disk holds either the entire old replica or the entire new one: the journal
   * may be deleted only once the copy is complete.
   *
   * <p>As an exception, the simulated disk can lose a directory that is moved to another parent.
   * The new checkpoint then references missing data, so the replica is detected as lost.
   */
  private static void assertOldOrNewReplica(Disk disk, String context) throws IOException {
    Optional<Checkpoint> newest =
        new CheckpointStore(disk, FILES.checkpoints(), SPEC.id()).readLatest();
    assertThat(newest).as(context).isPresent();
    List<String> journalFiles =
        disk.list(FILES.journal()).stream().map(path -> path.getFileName().toString()).toList();
    assertThat(journalFiles).as(context).contains(VoteFile.NAME);
    if (!disk.exists(BROKER.resolve(STATE_FILE))
        || (newest.get().index() == NEW_CHECKPOINT.index()
            && disk.sizeBytes(BROKER.resolve(STATE_FILE)) < 100)) {
      assertThat(newest.get().termIndex()).as(context).isEqualTo(NEW_CHECKPOINT.termIndex());
      return;
    }
    long sizeBytes = disk.sizeBytes(BROKER.resolve(STATE_FILE));
    if (newest.get().index() == OLD_CHECKPOINT.index()) {
      assertThat(journalFiles).as(context).contains("log_0-4", "log_inprogress_5");
      assertThat(sizeBytes).as(context).isEqualTo(50);
    } else {
      assertThat(newest.get().termIndex()).as(context).isEqualTo(NEW_CHECKPOINT.termIndex());
      assertThat(journalFiles).as(context).noneMatch(name -> name.startsWith("log_"));
      assertThat(sizeBytes).as(context).isEqualTo(100);
      assertThat(disk.exists(BROKER.resolve("registers/dropped"))).as(context).isFalse();
    }
  }

  @Test
  void powerFailureAtAnyStepLeavesOldOrNewReplica() throws IOException {
    SimulatedDisk referenceDisk = diskWithLaggingReplica();
    long initialOperations = referenceDisk.operationCount();
    rebuild(referenceDisk);
    int operationCount = (int) (referenceDisk.operationCount() - initialOperations);
    assertOldOrNewReplica(referenceDisk, "no power failure");

    int powerFailures = 0;
    for (int seed = 0; seed < TestScale.of(25, 60); seed++) {
      for (int failurePoint = 0; failurePoint < operationCount; failurePoint++) {
        String context = "seed " + seed + ", failure point " + failurePoint;
        SimulatedDisk disk = diskWithLaggingReplica();
        Random random = new Random(seed * 1_000L + failurePoint);
        runWithPowerFailure(disk, failurePoint, random, () -> rebuild(disk));
        // Startup finishes the rebuild, and can be interrupted by another power failure.
        runWithPowerFailure(
            disk, random.nextInt(operationCount), random, () -> finishRebuild(disk));
        finishRebuild(disk);
        assertOldOrNewReplica(disk, context);
        powerFailures += 2;
      }
    }
    assertThat(powerFailures).isGreaterThan(2_000);
  }

  private static void finishRebuild(Disk disk) throws IOException {
    new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {}).finish();
  }

  private interface IoAction {
    void run() throws IOException;
  }

  private static void runWithPowerFailure(
      SimulatedDisk disk, int operationsBeforeFailure, Random random, IoAction action)
      throws IOException {
    disk.failPowerAfter(operationsBeforeFailure);
    try {
      action.run();
    } catch (SimulatedDisk.PowerFailureException e) {
      // Expected: this is the injected power failure.
    }
    disk.powerCycle(random);
  }

  @Test
  void copyIsInstalledInChosenDirectoryAfterPowerFailure() throws IOException {
    SimulatedDisk disk = diskWithLaggingReplica();
    AtomicReference<Path> targetDirectory = new AtomicReference<>(Path.of("registers/elsewhere"));
    FileCheck check =
        new FileCheck() {
          @Override
          public void verifyCopy(PinnedFile file, Path copy) {}

          @Override
          public Path targetDirectory(Path directory) {
            return targetDirectory.get();
          }
        };
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
    rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), check, true, (_, _, _) -> {});
    assertThat(rebuild.areTargetsUnchanged()).isTrue();
    rebuild.commit(List.of(), 2, "self");
    disk.powerCycle(new Random(1));

    finishRebuild(disk);

    Path installedFile = BROKER.resolve(targetDirectory.get()).resolve(STATE_FILE.getFileName());
    assertThat(disk.sizeBytes(installedFile)).isEqualTo(100);
    assertThat(disk.sizeBytes(BROKER.resolve(STATE_FILE))).as("another's").isEqualTo(50);
    targetDirectory.set(Path.of("registers/taken"));
    assertThat(rebuild.areTargetsUnchanged()).isFalse();
  }

  @Test
  void corruptCopyIsDiscardedAndOldReplicaIsKept() throws IOException {
    for (String corruptFile : List.of("checkpoint", "ready", "files/" + STATE_FILE)) {
      SimulatedDisk disk = diskWithLaggingReplica();
      ReplicaRebuild rebuild =
          new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
      rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), FileCheck.NONE, true, (_, _, _) -> {});
      rebuild.commit(OWNED_DIRECTORIES, 2, "self");
      try (DiskFile file = disk.open(FILES.rebuild().resolve(corruptFile), OpenMode.READ_WRITE)) {
        file.truncate(file.sizeBytes() - 1);
      }

      assertThat(rebuild.finish()).isFalse();

      assertOldOrNewReplica(disk, corruptFile);
      assertThat(disk.sizeBytes(BROKER.resolve(STATE_FILE))).isEqualTo(50);
      assertThat(disk.exists(FILES.rebuild())).isFalse();
    }
  }

  @Test
  void replicaNeverStartsWithFilesThatWereDeletedForSpace() throws IOException {
    Path obsolete = BROKER.resolve("registers/dropped/entries");
    FileCheck check =
        new FileCheck() {
          @Override
          public void verifyCopy(PinnedFile file, Path copy) {}

          @Override
          public Optional<Path> localVersion(PinnedFile file) {
            return Optional.of(BROKER.resolve(file.path()));
          }

          @Override
          public List<Path> obsoleteFiles() {
            return List.of(obsolete);
          }
        };
    for (int seed = 0; seed < TestScale.of(500, 1_000); seed++) {
      SimulatedDisk disk = diskWithLaggingReplica();
      ReplicaRebuild rebuild =
          new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
      runWithPowerFailure(
          disk,
          seed % 100,
          new Random(seed),
          () -> {
            rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), check, true, (_, _, _) -> {});
            rebuild.deleteUnneededFiles();
            rebuild.commit(OWNED_DIRECTORIES, 2, "self");
            rebuild.finish();
          });
      finishRebuild(disk);

      Checkpoint latest =
          new CheckpointStore(disk, FILES.checkpoints(), SPEC.id()).readLatest().orElseThrow();
      boolean isRequired = ReplicaRebuild.isRequired(disk, FILES);
      if (latest.index() == OLD_CHECKPOINT.index()) {
        assertThat(isRequired || disk.exists(obsolete)).as("seed %s", seed).isTrue();
        assertThat(disk.exists(FILES.journal().resolve("log_0-4"))).as("seed %s", seed).isTrue();
      } else {
        assertThat(isRequired).as("seed %s", seed).isFalse();
        assertOldOrNewReplica(disk, "seed " + seed);
      }
    }
  }

  /** The truncated list names the parent directory, which contains the files of all groups. */
  @Test
  void truncatedDirectoryListDeletesNothing() throws IOException {
    SimulatedDisk disk = diskWithLaggingReplica();
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
    rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), FileCheck.NONE, true, (_, _, _) -> {});
    rebuild.commit(OWNED_DIRECTORIES, 2, "self");
    try (DiskFile file = disk.open(FILES.rebuild().resolve("ready"), OpenMode.READ_WRITE)) {
      file.truncate("registers".length());
    }

    assertThat(rebuild.finish()).isFalse();

    assertThat(disk.sizeBytes(BROKER.resolve(STATE_FILE))).isEqualTo(50);
  }

  @Test
  void corruptVoteFileIsReplacedWithVoteForSelf() throws IOException {
    for (String voteContent : List.of("", "term=x\nvotedFor=other\n", "votedFor=other\n")) {
      SimulatedDisk disk = diskWithLaggingReplica();
      Path path = FILES.journal().resolve(VoteFile.NAME);
      disk.writeDurably(path, voteContent.getBytes(StandardCharsets.UTF_8));

      rebuild(disk);

      assertThat(new String(disk.readAll(path), StandardCharsets.UTF_8))
          .isEqualTo("term=2\nvotedFor=self\n");
    }
  }

  @Test
  void completedCopyCannotBeOverwritten() throws IOException {
    SimulatedDisk disk = diskWithLaggingReplica();
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, CopyContext.withoutReserve(), _ -> {});
    rebuild.copy(new FakeSource(disk, NEW_CHECKPOINT), FileCheck.NONE, true, (_, _, _) -> {});
    rebuild.commit(OWNED_DIRECTORIES, 2, "self");
    disk.deleteTree(FILES.checkpoints());

    assertThat(
            catchThrowable(() ->
                rebuild.copy(
                    new FakeSource(disk, NEW_CHECKPOINT), FileCheck.NONE, true, (_, _, _) -> {})))
        .isInstanceOf(IllegalStateException.class);
    rebuild.finish();

    assertOldOrNewReplica(disk, "finished");
  }
}
