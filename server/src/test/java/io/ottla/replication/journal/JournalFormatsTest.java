package io.ottla.replication.journal;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Golden-file test of the formats that Ottla writes into the Ratis journal and next to it. */
class JournalFormatsTest {
  private static final Path BROKER = Path.of("/broker");
  private static final UUID GROUP = new UUID(1, 2);

  private final SimulatedDisk disk = new SimulatedDisk();
  private final Golden golden = Golden.named("journal");

  @Test
  void envelopeWatermarkAndCheckpointFormatsAreStable() throws IOException {
    disk.createDirectories(BROKER);

    addEnvelope("an entry with a stamp", 6);

    new TruncationMarker(40, 7).write(disk, BROKER.resolve("current"));
    addFile(BROKER.resolve("truncation"));

    AckWatermarkFile watermarkFile = AckWatermarkFile.open(disk, BROKER).file();
    watermarkFile.write(watermarksAt(41));
    watermarkFile.write(watermarksAt(42));
    watermarkFile.writeWithoutSync(watermarksAt(43));
    watermarkFile.close();
    addFile(BROKER.resolve("acked"));

    Path checkpoints = BROKER.resolve("checkpoints/1");
    var files = List.of(new PinnedFile(Path.of("topics/liked-0/00000000000000000000.log"), 77));
    ByteBuffer state = ByteBuffer.wrap(new byte[] {1, 2, 3});
    new CheckpointStore(disk, checkpoints, GROUP).write(new Checkpoint(GROUP, 7, 42, files, state));
    addFile(disk.list(checkpoints).getFirst());

    golden.verify();
  }

  private static Map<UUID, AckWatermark> watermarksAt(long index) {
    TermIndex end = TermIndex.valueOf(7, index);
    var members = Map.of(2, TermIndex.valueOf(6, 39));
    return Map.of(
        GROUP, new AckWatermark(end, TermIndex.valueOf(7, 40), 8, OptionalLong.of(9), members));
  }

  private void addEnvelope(String title, long stamp) {
    Envelope envelope = new Envelope(3, 4, 5, 6, stamp, ByteString.copyFromUtf8("payload"));
    golden.add(title, envelope.toBytes().toByteArray());
  }

  private void addFile(Path file) throws IOException {
    golden.add(BROKER.relativize(file).toString(), disk.readAll(file));
  }
}
