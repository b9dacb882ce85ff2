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
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.transport.ReplicaSource;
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
import org.junit.jupiter.api.Test;

/** A rebuild on a disk that loses power after each of its steps. */
class RebuildPowerCutTest {
  private static final GroupSpec SPEC = new GroupSpec(1, new UUID(1, 1), List.of(1, 2, 3), 1);
  private static final Path LEADER = Path.of("/d/broker-1");
  private static final Path BROKER = Path.of("/d/broker-2");
  private static final ReplicaFiles FILES = new ReplicaFiles(BROKER, SPEC);
  private static final Path STATE = Path.of("registers/group-1/entries");
  private static final List<Path> OWNED =
      List.of(Path.of("registers/group-1"), Path.of("registers/dropped"));
  private static final Checkpoint OLD = checkpoint(1, 9, 50);
  private static final Checkpoint COPIED = checkpoint(2, 50, 100);

  private static Checkpoint checkpoint(long term, long index, long sizeBytes) {
    return new Checkpoint(
        SPEC.id(), term, index, List.of(new PinnedFile(STATE, sizeBytes)), ByteBuffer.allocate(16));
  }

  private static SimulatedDisk lagging() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    write(disk, LEADER.resolve(STATE), 100);
    write(disk, BROKER.resolve(STATE), 50);
    write(disk, BROKER.resolve("registers/dropped/entries"), 50);
    write(disk, FILES.journal().resolve("log_0-4"), 30);
    write(disk, FILES.journal().resolve("log_inprogress_5"), 30);
    disk.writeDurably(
        FILES.journal().resolve(VoteFile.NAME),
        "term=1\nvotedFor=other\n".getBytes(StandardCharsets.UTF_8));
    new CheckpointStore(disk, FILES.checkpoints(), SPEC.id()).write(OLD);
    forceAll(disk, Path.of("/"));
    return disk;
  }

  private static void write(Disk disk, Path path, int size) throws IOException {
    disk.createDirectories(path.getParent());
    try (DiskFile file = disk.open(path, OpenMode.CREATE)) {
      file.write(ByteBuffer.allocate(size), 0);
      file.force();
    }
  }

  /** Forces a tree of directories. Files are forced already. */
  private static void forceAll(Disk disk, Path path) throws IOException {
    List<Path> children;
    try {
      children = disk.list(path);
    } catch (NotDirectoryException e) {
      return;
    }
    for (Path child : children) {
      forceAll(disk, child);
    }
    disk.forceDirectory(path);
  }

  private record Source(Disk disk, Checkpoint checkpoint) implements ReplicaSource {
    @Override
    public int brokerId() {
      return 1;
    }

    @Override
    public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
      try (DiskFile open = disk.open(LEADER.resolve(file.path()), OpenMode.READ)) {
        return open.read(target, positionBytes);
      }
    }

    @Override
    public void close() {}
  }

  private static void rebuild(Disk disk) throws IOException {
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});
    rebuild.copy(new Source(disk, COPIED), FileCheck.NONE, () -> false);
    rebuild.complete(OWNED, 2, "self");
    assertThat(rebuild.finish()).isTrue();
  }

  /** Its plain name becomes free when another group drops the partition that has it. */
  @Test
  void aCopyIsGivenUpIfADirectoryWouldGetAnotherPlaceMeanwhile() throws IOException {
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
          private boolean isFree;

          @Override
          public void copied(PinnedFile file, Path copy) {
            isFree = true;
          }

          @Override
          public Path place(Path directory) {
            return isFree ? directory : Path.of("registers/longer-name");
          }
        };
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});

    rebuild.copy(new Source(disk, checkpoint), check, () -> false);

    assertThat(rebuild.keepsItsPlaces()).isFalse();
  }

  /**
   * All of the old replica, or all of the new one; the journal goes only for a whole copy. This
   * disk may lose a directory that is moved between two others; then the checkpoint names what is
   * not there, and the replica is called lost.
   */
  private static void assertSomethingIsThere(Disk disk, String as) throws IOException {
    Optional<Checkpoint> newest =
        new CheckpointStore(disk, FILES.checkpoints(), SPEC.id()).newest();
    assertThat(newest).as(as).isPresent();
    List<String> journal =
        disk.list(FILES.journal()).stream().map(path -> path.getFileName().toString()).toList();
    assertThat(journal).as(as).contains(VoteFile.NAME);
    if (!disk.exists(BROKER.resolve(STATE))
        || (newest.get().index() == COPIED.index()
            && disk.sizeBytes(BROKER.resolve(STATE)) < 100)) {
      assertThat(newest.get().place()).as(as).isEqualTo(COPIED.place());
      return;
    }
    long size = disk.sizeBytes(BROKER.resolve(STATE));
    if (newest.get().index() == OLD.index()) {
      assertThat(journal).as(as).contains("log_0-4", "log_inprogress_5");
      assertThat(size).as(as).isEqualTo(50);
    } else {
      assertThat(newest.get().place()).as(as).isEqualTo(COPIED.place());
      assertThat(journal).as(as).noneMatch(name -> name.startsWith("log_"));
      assertThat(size).as(as).isEqualTo(100);
      assertThat(disk.exists(BROKER.resolve("registers/dropped"))).as(as).isFalse();
    }
  }

  @Test
  void noPowerCutLeavesNeitherJournalNorCheckpointNorCopy() throws IOException {
    SimulatedDisk whole = lagging();
    long before = whole.operationCount();
    rebuild(whole);
    int steps = (int) (whole.operationCount() - before);
    assertSomethingIsThere(whole, "no cut");

    int cuts = 0;
    for (int seed = 0; seed < 60; seed++) {
      for (int cut = 0; cut < steps; cut++) {
        String as = "seed " + seed + " cut " + cut;
        SimulatedDisk disk = lagging();
        Random random = new Random(seed * 1_000L + cut);
        cutDuring(disk, cut, random, () -> rebuild(disk));
        // The start finishes it, and may lose power as well.
        cutDuring(disk, random.nextInt(steps), random, () -> finish(disk));
        finish(disk);
        assertSomethingIsThere(disk, as);
        cuts += 2;
      }
    }
    assertThat(cuts).isGreaterThan(2_000);
  }

  private static void finish(Disk disk) throws IOException {
    new ReplicaRebuild(disk, FILES, _ -> {}).finish();
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void cutDuring(SimulatedDisk disk, int after, Random random, Work work)
      throws IOException {
    disk.failPowerAfter(after);
    try {
      work.run();
    } catch (SimulatedDisk.PowerFailureException e) {
      // as wanted
    }
    disk.powerCycle(random);
  }

  @Test
  void aCopyGoesWhereItsStateSaysAlsoAfterACrash() throws IOException {
    SimulatedDisk disk = lagging();
    AtomicReference<Path> place = new AtomicReference<>(Path.of("registers/elsewhere"));
    FileCheck check =
        new FileCheck() {
          @Override
          public void copied(PinnedFile file, Path copy) {}

          @Override
          public Path place(Path directory) {
            return place.get();
          }
        };
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});
    rebuild.copy(new Source(disk, COPIED), check, () -> false);
    assertThat(rebuild.keepsItsPlaces()).isTrue();
    rebuild.complete(List.of(), 2, "self");
    disk.powerCycle(new Random(1));

    finish(disk);

    Path moved = BROKER.resolve(place.get()).resolve(STATE.getFileName());
    assertThat(disk.sizeBytes(moved)).isEqualTo(100);
    assertThat(disk.sizeBytes(BROKER.resolve(STATE))).as("another's").isEqualTo(50);
    place.set(Path.of("registers/taken"));
    assertThat(rebuild.keepsItsPlaces()).isFalse();
  }

  @Test
  void aDamagedCopyIsNoneAndWhatWasThereStays() throws IOException {
    for (String damaged : List.of("checkpoint", "ready", "files/" + STATE)) {
      SimulatedDisk disk = lagging();
      ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});
      rebuild.copy(new Source(disk, COPIED), FileCheck.NONE, () -> false);
      rebuild.complete(OWNED, 2, "self");
      try (DiskFile file = disk.open(FILES.rebuild().resolve(damaged), OpenMode.READ_WRITE)) {
        file.truncate(file.sizeBytes() - 1);
      }

      assertThat(rebuild.finish()).isFalse();

      assertSomethingIsThere(disk, damaged);
      assertThat(disk.sizeBytes(BROKER.resolve(STATE))).isEqualTo(50);
      assertThat(disk.exists(FILES.rebuild())).isFalse();
    }
  }

  /** The rest of the list names the directory above, which has the files of all groups. */
  @Test
  void aListOfDirectoriesThatLostItsEndRemovesNothing() throws IOException {
    SimulatedDisk disk = lagging();
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});
    rebuild.copy(new Source(disk, COPIED), FileCheck.NONE, () -> false);
    rebuild.complete(OWNED, 2, "self");
    try (DiskFile file = disk.open(FILES.rebuild().resolve("ready"), OpenMode.READ_WRITE)) {
      file.truncate("registers".length());
    }

    assertThat(rebuild.finish()).isFalse();

    assertThat(disk.sizeBytes(BROKER.resolve(STATE))).isEqualTo(50);
  }

  @Test
  void aDamagedVoteIsReplacedByOneThatCannotBeGivenAgain() throws IOException {
    for (String meta : List.of("", "term=x\nvotedFor=other\n", "votedFor=other\n")) {
      SimulatedDisk disk = lagging();
      Path path = FILES.journal().resolve(VoteFile.NAME);
      disk.writeDurably(path, meta.getBytes(StandardCharsets.UTF_8));

      rebuild(disk);

      assertThat(new String(disk.readAll(path), StandardCharsets.UTF_8))
          .isEqualTo("term=2\nvotedFor=self\n");
    }
  }

  @Test
  void aCompleteCopyIsNeverMadeAgain() throws IOException {
    SimulatedDisk disk = lagging();
    ReplicaRebuild rebuild = new ReplicaRebuild(disk, FILES, _ -> {});
    rebuild.copy(new Source(disk, COPIED), FileCheck.NONE, () -> false);
    rebuild.complete(OWNED, 2, "self");
    disk.deleteTree(FILES.checkpoints());

    assertThat(
            catchThrowable(
                () -> rebuild.copy(new Source(disk, COPIED), FileCheck.NONE, () -> true)))
        .isInstanceOf(IllegalStateException.class);
    rebuild.finish();

    assertSomethingIsThere(disk, "finished");
  }
}
