package io.ottla.cluster.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.codec.DerivedFuzzTarget;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupFuzzTarget;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.storage.segment.SegmentFuzzTargets;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Fuzzes the objects of a backup. A restore reports an {@link IOException} as it is, and an {@link
 * IllegalArgumentException} of a state machine as a damaged backup.
 */
public final class BackupFuzzTargets {
  private static final Bound BOUND = new Bound(2048, 1024);
  private static final UUID ID = new UUID(1, 2);
  private static final ObjectRef OBJECT = new ObjectRef("key", 1, "hash");
  private static final int HASH_HEADER_BYTES = hashHeader(new byte[0]).length;
  private static final List<String> METADATA_FILES =
      List.of(
          "metadata-group",
          "queue-metadata",
          "incoming-webhook-metadata",
          "schema-registry-metadata",
          "topic-settings");

  private BackupFuzzTargets() {}

  public static List<FuzzTarget> all() {
    List<FuzzTarget> targets = new ArrayList<>(SegmentFuzzTargets.all());
    targets.add(
        target(
            "restore point",
            () -> withoutHash(Golden.named("bucket-objects").read("a restore point").getFirst()),
            BackupFuzzTargets::readRestorePoint));
    targets.add(
        target(
            "snapshot", () -> withoutHash(snapshot().toBytes()), BackupFuzzTargets::readSnapshot));
    targets.add(
        target(
            "checkpoint",
            () -> List.of(checkpoint().toBytes()),
            BackupFuzzTargets::readCheckpoint));
    targets.add(
        target("wal", BackupFuzzTargets::walObjects, BackupFuzzTargets::readWal)
            .rejectingWith(IllegalArgumentException.class));
    targets.add(
        target(
                "metadata",
                () -> metadataSections("the state in a checkpoint"),
                BackupFuzzTargets::restoreMetadata)
            .rejectingWith(IllegalArgumentException.class));
    targets.add(DataGroupFuzzTarget.create());
    targets.add(DerivedFuzzTarget.create());
    return targets;
  }

  private static FuzzTarget target(
      String name, Callable<List<byte[]>> seeds, FuzzTarget.Parser parser) {
    return new FuzzTarget(name, BOUND, seeds, parser).rejectingWith(IOException.class);
  }

  private static byte[] hashHeader(byte[] body) {
    return ("{\"sha256\":\"" + ObjectRef.sha256Of(ByteBuffer.wrap(body)) + "\",").getBytes(UTF_8);
  }

  private static List<byte[]> withoutHash(byte[] object) {
    return List.of(Arrays.copyOfRange(object, HASH_HEADER_BYTES, object.length));
  }

  private static byte[] withHash(byte[] body) {
    return ByteBuffer.allocate(HASH_HEADER_BYTES + body.length)
        .put(hashHeader(body))
        .put(body)
        .array();
  }

  private static boolean readRestorePoint(byte[] body) throws IOException {
    RestorePoint restorePoint = ArchiveJson.decode("key", withHash(body), RestorePoint.class);
    return restorePoint.walHeapBytes() > 0;
  }

  private static Snapshot snapshot() {
    var file = new Snapshot.StoredFile("00000000000000000000.log", 1, 2, false, OBJECT);
    return new Snapshot(
        ID,
        OBJECT,
        List.of(new Snapshot.StoredPartition(ID, 0, "topics/orders-0", "{}", List.of(file))),
        List.of(OBJECT));
  }

  private static boolean readSnapshot(byte[] body) throws IOException {
    return !ArchiveJson.decode("key", withHash(body), Snapshot.class).objects().isEmpty();
  }

  private static Checkpoint checkpoint() {
    return new Checkpoint(
        ID,
        1,
        2,
        List.of(new PinnedFile(Path.of("topics/orders-0/0.log"), 3)),
        ByteBuffer.allocate(4));
  }

  private static boolean readCheckpoint(byte[] bytes) throws IOException {
    int bodyBytes = bytes.length - Integer.BYTES;
    if (bodyBytes >= 0) {
      var checksum = new CRC32C();
      checksum.update(bytes, 0, bodyBytes);
      ByteBuffer.wrap(bytes).putInt(bodyBytes, (int) checksum.getValue());
    }
    return Checkpoint.parse(ID, bytes).isPresent();
  }

  private static List<byte[]> metadataSections(String titlePattern) throws IOException {
    List<byte[]> sections = new ArrayList<>();
    for (String name : METADATA_FILES) {
      sections.addAll(Golden.named(name).read(titlePattern));
    }
    return sections;
  }

  private static boolean restoreMetadata(byte[] state) throws IOException {
    var _ = MetadataCodec.hasMoreValuesThan(state, 100);
    return MetadataCodec.encodeView(MetadataCodec.decodeView(state)).length > 0;
  }

  private static List<byte[]> walObjects() throws IOException {
    Stream<byte[]> metadata =
        metadataSections("the entry[\\w ]*|settings|a version|a reference|a deletion").stream()
            .map(payload -> walObject(0, payload));
    Stream<byte[]> data =
        DataGroupFuzzTarget.sections("entry \\d+").stream().map(payload -> walObject(1, payload));
    return Stream.concat(metadata, data).toList();
  }

  private static byte[] walObject(int group, byte[] payload) {
    return WalObject.encode(group, TestEntries.of(1, 1, 1, ByteBuffer.wrap(payload)));
  }

  /** Applies the entries of the metadata group with consecutive indexes, and decodes the others. */
  private static boolean readWal(byte[] bytes) throws IOException {
    var metadata = new MetadataStateMachine(_ -> {});
    metadata.restore(Optional.empty());
    var index = new AtomicLong();
    new WalObject(OBJECT, List.of())
        .decode(
            bytes,
            (group, entry) -> {
              var _ =
                  group == 0
                      ? metadata.apply(
                          TestEntries.of(
                              index.incrementAndGet(), 1, entry.appendTimeMs(), entry.payload()))
                      : DataEntryCodec.decode(entry.payload());
            });
    return true;
  }
}
