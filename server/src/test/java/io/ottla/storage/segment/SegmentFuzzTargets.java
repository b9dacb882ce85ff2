package io.ottla.storage.segment;

import io.ottla.fuzz.FuzzInputs;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchFuzzTargets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RawBatches;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Fuzzes both parts of a segment's object in the bucket: the batches, and the trailer with the
 * indexes.
 */
public final class SegmentFuzzTargets {
  private static final Path PATH = Path.of("/segment.log");
  private static final int BATCHES = 3;
  private static final SegmentVerifier.Bounds INDEXED =
      new SegmentVerifier.Bounds(summary(1 << 20), BATCHES);

  private SegmentFuzzTargets() {}

  public static List<FuzzTarget> all() {
    var bound = new Bound(2048, 256);
    return List.of(
        new FuzzTarget(
                "segment", bound, () -> List.of(segment(10)), SegmentFuzzTargets::verifyBatches)
            .rejectingWith(IOException.class),
        new FuzzTarget(
                "segment-trailer",
                bound,
                () -> List.of(trailerOf(segment(5000))),
                SegmentFuzzTargets::readIndexes)
            .rejectingWith(IOException.class));
  }

  private static SegmentSummary summary(long sizeBytes) {
    return new SegmentSummary(
        0, 0, sizeBytes, RawBatches.TIMESTAMP_MS, RawBatches.TIMESTAMP_MS, RawBatches.TIMESTAMP_MS);
  }

  private static byte[] segment(int valueBytes) {
    var bytes = new ByteArrayOutputStream();
    for (int offset = 0; offset < BATCHES; offset++) {
      bytes.writeBytes(
          FuzzInputs.bytesOf(
              RawBatches.of(Compression.NONE, 1, valueBytes, 1)
                  .putLong(BatchFormat.BASE_OFFSET, offset)));
    }
    return bytes.toByteArray();
  }

  private static DiskFile fileOf(byte[] segment) throws IOException {
    DiskFile file = new SimulatedDisk().open(PATH, Disk.OpenMode.CREATE);
    file.write(ByteBuffer.wrap(segment), 0);
    return file;
  }

  private static byte[] trailerOf(byte[] segment) throws IOException {
    try (DiskFile file = fileOf(segment)) {
      return SegmentObjects.trailer(file, PATH, summary(segment.length), BATCHES);
    }
  }

  /** Also continues after corrupt batches, as a reader does. */
  private static boolean verifyBatches(byte[] segment) throws IOException {
    BatchFuzzTargets.repairChecksums(ByteBuffer.wrap(segment));
    try (DiskFile file = fileOf(segment)) {
      var verifier =
          new SegmentVerifier(
              file,
              PATH,
              new SegmentVerifier.Bounds(summary(segment.length), BATCHES),
              BatchVerifier.ANY_EPOCH,
              0,
              0);
      while (verifier.next()) {
        FuzzInputs.require(
            verifier.nextPositionBytes() <= segment.length, "a batch ends within its segment");
      }
    }
    return trailerOf(segment).length > 0;
  }

  private static boolean readIndexes(byte[] trailer) throws IOException {
    if (trailer.length >= Integer.BYTES) {
      var checksum = new CRC32C();
      checksum.update(trailer, Integer.BYTES, trailer.length - Integer.BYTES);
      ByteBuffer.wrap(trailer).putInt((int) checksum.getValue());
    }
    var object =
        new RemoteSegment("key", INDEXED.sizeBytes() + trailer.length, "hash", INDEXED.sizeBytes());
    SegmentIndexes indexes =
        SegmentObjects.readIndexes((_, target, _, _) -> target.put(trailer), object, INDEXED, true);
    var _ = indexes.times().floorByKey(RawBatches.TIMESTAMP_MS);
    var _ = indexes.offsets().floorByKey(1);
    return indexes.offsets().count() > 0;
  }
}
