package io.ottla.cluster.backup;

import static io.ottla.platform.result.Rejections.errorOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.SnapshotRef;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.cluster.backup.restore.SelectedBackup;
import io.ottla.cluster.directory.identity.FormatVersion;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.DirectoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads forged and large backups in a JVM that exits when its heap is exhausted. The limits scale
 * with the heap, so a small one keeps the forged objects small.
 */
@Tag("soak")
class ArchiveMemoryTest {
  @TempDir Path directory;

  @Test
  void forgedBackupsDoNotExhaustTheHeap() throws Exception {
    fork("64m", "restore points", "snapshots", "expansion");
  }

  @Test
  void largeBackupFitsTheDefaultHeap() throws Exception {
    fork("512m", "large");
  }

  private void fork(String heap, String... scenarios) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heap,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Scenarios.class.getName(),
                directory.toString()));
    command.addAll(List.of(scenarios));
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {

      assertThat(process.waitFor()).as(Files.readString(log)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** The program of the forked JVM. Its arguments are a directory and the names of scenarios. */
  static final class Scenarios {
    private static final UUID ID = new UUID(1, 1);
    private static final String HASH = "0".repeat(64);
    private static final String TOO_LARGE = " is too large for the memory";

    private final ClusterArchive archive;
    private long segmentCount;

    private Scenarios(Path bucket) {
      archive = new ClusterArchive(new DirectoryStore(bucket), "c", ID);
    }

    public static void main(String[] arguments) throws IOException {
      for (String name : List.of(arguments).subList(1, arguments.length)) {
        var scenarios = new Scenarios(Path.of(arguments[0], name));
        switch (name) {
          case "restore points" -> scenarios.manyLargeRestorePoints();
          case "snapshots" -> scenarios.manyLargeSnapshots();
          case "expansion" -> scenarios.expandingJson();
          case "large" -> scenarios.largeBackup();
          default -> throw new IllegalArgumentException(name);
        }
      }
    }

    private void manyLargeRestorePoints() throws IOException {
      SnapshotRef snapshot = upload(List.of(), List.of());
      long restorePoints = 24;
      for (long number = 1; number <= restorePoints; number++) {
        commitWal(number, 8_000, snapshot);
      }

      assertThat(errorOf(this::countObjects).detail())
          .containsPattern("restore-point/\\d+.json" + TOO_LARGE);
      ParallelIo.forEach(Collections.nCopies(16, restorePoints), 16, archive::restorePoint);

      // The collection reads all of them, but needs none of their objects in memory.
      RestorePoint newest = commit(restorePoints + 1, 1, cutsAt(List.of(snapshot)), List.of());
      assertThat(collect(newest)).isOne();
    }

    private void manyLargeSnapshots() throws IOException {
      List<SnapshotRef> snapshots = new ArrayList<>();
      for (int group = 0; group < 24; group++) {
        snapshots.add(upload(List.of(), segments(11_000)));
      }
      commit(2, 2, cutsAt(snapshots), List.of());
      assertThat(errorOf(this::countObjects).detail()).containsPattern("snapshot/\\S+" + TOO_LARGE);

      RestorePoint newest = commit(3, 2, cutsAt(snapshots.subList(0, 2)), List.of());
      assertThatThrownBy(() -> collect(newest)).hasMessageContainingAll("snapshot/", TOO_LARGE);

      // Failures and successes both release their memory.
      for (int i = 0; i < 3; i++) {
        assertThat(countObjects()).isEqualTo(2 * 11_002);
      }
    }

    private void expandingJson() throws IOException {
      String body =
          "\"version\":"
              + FormatVersion.CURRENT
              + ",\"level\":1,\"content\":{\"unknown\":["
              + "\"a\",".repeat(990_000)
              + "1]}}";
      String text = "{\"sha256\":\"" + Hashing.sha256().hashString(body, UTF_8) + "\"," + body;
      ObjectRef object = archive.upload("snapshot/forged", Content.of(text.getBytes(UTF_8)));

      assertThatThrownBy(() -> archive.snapshot(object))
          .hasMessageContainingAll(object.key(), "unknown");
    }

    /** One group has all partitions and segments, and the restore point is that of a large copy. */
    private void largeBackup() throws IOException {
      List<Snapshot.StoredPartition> partitions = new ArrayList<>();
      for (int i = 0; i < 5_000; i++) {
        var files =
            segments(2).stream()
                .map(object ->
                    new Snapshot.StoredFile(
                        "0".repeat(20) + ".log", 1 << 27, 1L << 40, false, object))
                .toList();
        partitions.add(
            new Snapshot.StoredPartition(ID, i, "topics/t-" + i, "m".repeat(130), files));
      }
      SnapshotRef snapshot = upload(partitions, segments(90_000));
      commitWal(1, 12_000, snapshot);
      RestorePoint newest = commit(2, 2, archive.restorePoint(1).groups(), List.of());

      var missing =
          SelectedBackup.use(
              archive.store(), Optional.empty(), Optional.empty(), _ -> collect(newest));

      assertThat(missing).isEqualTo(112_001);
    }

    private int countObjects() {
      return SelectedBackup.use(
          archive.store(), Optional.empty(), Optional.empty(), backup -> backup.objects().size());
    }

    /** Returns the number of missing objects. Only restore points and snapshots exist here. */
    private int collect(RestorePoint newest) throws IOException {
      return new GarbageCollection(archive, newest, archive.id(), () -> false).run().size();
    }

    private ObjectRef segment() {
      String key =
          "segment/" + ID + "/0/" + (Long.MAX_VALUE - segmentCount++) + ".log-1-" + "0".repeat(32);
      return new ObjectRef(key, 1 << 27, HASH);
    }

    private List<ObjectRef> segments(int count) {
      return Stream.generate(this::segment).limit(count).toList();
    }

    private SnapshotRef upload(List<Snapshot.StoredPartition> partitions, List<ObjectRef> offloaded)
        throws IOException {
      byte[] bytes = new Snapshot(ID, segment(), partitions, offloaded).toBytes();
      return new SnapshotRef(
          archive.upload(ObjectKeys.newSnapshot(0, 0, 1), Content.of(bytes)), 0, 0, 0);
    }

    private static List<GroupCut> cutsAt(List<SnapshotRef> snapshots) {
      return IntStream.range(0, snapshots.size())
          .mapToObj(group -> new GroupCut(group, 1, 0, 0, snapshots.get(group), 0))
          .toList();
    }

    private void commitWal(long number, int objects, SnapshotRef snapshot) throws IOException {
      List<WalObject> wal = new ArrayList<>();
      for (long index = (number - 1) * objects; index < number * objects; index++) {
        wal.add(new WalObject(segment(), List.of(new WalObject.Range(0, index, index + 1, 1))));
      }
      commit(number, 1, List.of(new GroupCut(0, 1, number * objects, 0, snapshot, 0)), wal);
    }

    private RestorePoint commit(
        long number, long lowWaterMark, List<GroupCut> groups, List<WalObject> wal)
        throws IOException {
      var restorePoint =
          new RestorePoint(
              number,
              number - 1,
              RestorePoint.Kind.CONTINUOUS,
              ID,
              false,
              number,
              0,
              lowWaterMark,
              0,
              new RestorePoint.Counters(1, 0, 0),
              groups,
              wal,
              FeatureLevel.V1_0,
              /* requiresAuthentication= */ false);
      assertThat(archive.commit(restorePoint)).isTrue();
      return restorePoint;
    }
  }
}
