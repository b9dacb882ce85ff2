package io.ottla.storage.segment;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads what is left of a segment whose object is damaged. Batches without records take the place
 * of the lost ones, as after a compaction, so all other records keep their offsets. Thread-safe.
 *
 * <p>Invariant: an exception of the source is never taken for lost data.
 */
public final class SegmentSalvage {
  /** Only a single batch makes an intact part larger, so that it fits into one journal entry. */
  private static final int MAX_PART_BYTES = 2 << 20;

  private final DamagedObject object;
  private final SegmentVerifier.Bounds bounds;
  private final LeaderEpochCache epochs;
  private final long startOffset;

  /**
   * An object that may be corrupt, truncated or missing. Thread-safe.
   *
   * @param availableBytes its size in the bucket, or 0 if it is missing
   */
  public record DamagedObject(RemoteLogStore.Source source, String key, long availableBytes)
      implements RemoteLogStore {
    /** Stands for an object of which nothing is to be read. */
    public static final DamagedObject EMPTY =
        new DamagedObject(
            (key, _, _) -> {
              throw new BucketUnavailableException.ObjectMissing(key, null);
            },
            "",
            0);

    /** Reads zeros after the end of the object. */
    @Override
    public void read(RemoteSegment segment, ByteBuffer target, long positionBytes, boolean waits)
        throws BucketUnavailableException {
      int count = Math.clamp(availableBytes - positionBytes, 0, target.remaining());
      if (count > 0) {
        RemoteLogStore.uncached(source)
            .read(segment, target.slice(target.position(), count), positionBytes, waits);
      }
      target.position(target.position() + count);
      target.put(new byte[target.remaining()]);
    }
  }

  /**
   * The offsets {@code [firstOffset, nextOffset)}, which are either all intact or all lost.
   *
   * @param positionBytes where they begin in the original segment
   */
  public record Part(
      long positionBytes, long sizeBytes, long firstOffset, long nextOffset, boolean isLost) {}

  /**
   * Creates a salvage for a segment that is not empty.
   *
   * @param startOffset the log start offset
   */
  public SegmentSalvage(
      DamagedObject object,
      SegmentVerifier.Bounds bounds,
      LeaderEpochCache epochs,
      long startOffset) {
    this.object = object;
    this.bounds = bounds;
    this.epochs = epochs;
    this.startOffset = startOffset;
  }

  /** Downloads the segment, and returns parts that cover all its offsets in ascending order. */
  public List<Part> findParts() throws IOException {
    long baseOffset = bounds.summary().baseOffset();
    if (object.availableBytes() == 0) {
      return List.of(new Part(0, bounds.sizeBytes(), baseOffset, bounds.nextOffset(), true));
    }
    var verifier =
        new SegmentVerifier(file(), Path.of(object.key()), bounds, batchVerifier(), 0, baseOffset);
    List<Part> parts = new ArrayList<>();
    while (verifier.next()) {
      long positionBytes = verifier.positionBytes();
      long firstOffset = verifier.offset();
      if (verifier.isIntact()
          && !parts.isEmpty()
          && !parts.getLast().isLost()
          && verifier.nextPositionBytes() - parts.getLast().positionBytes() <= MAX_PART_BYTES) {
        Part extended = parts.removeLast();
        positionBytes = extended.positionBytes();
        firstOffset = extended.firstOffset();
      }
      parts.add(
          new Part(
              positionBytes,
              verifier.nextPositionBytes() - positionBytes,
              firstOffset,
              verifier.nextOffset(),
              !verifier.isIntact()));
    }
    return parts;
  }

  /** Returns the batches of a part. Downloads and verifies an intact one again. */
  public ByteBuffer read(Part part) throws IOException {
    if (part.isLost()) {
      return emptyBatches(part);
    }
    ByteBuffer batches = ByteBuffer.allocate(Math.toIntExact(part.sizeBytes()));
    file().read(batches, part.positionBytes());
    batches.flip();
    try {
      long offset = part.firstOffset();
      for (RecordBatch batch : RecordBatches.iterate(batches.slice())) {
        offset = batchVerifier().verify(batch.bytes(), offset).nextOffset();
      }
      if (offset != part.nextOffset()) {
        throw new CorruptBatchException("the batches end at offset " + offset);
      }
    } catch (CorruptBatchException e) {
      throw new BucketUnavailableException(object.key(), "two downloads of it differ", e);
    }
    return batches;
  }

  /** Returns one batch for each leader epoch of the part. */
  private ByteBuffer emptyBatches(Part part) {
    List<Long> endOffsets = new ArrayList<>();
    for (EpochStart epoch : epochs.epochs()) {
      if (epoch.startOffset() > part.firstOffset() && epoch.startOffset() < part.nextOffset()) {
        endOffsets.add(epoch.startOffset());
      }
    }
    endOffsets.add(part.nextOffset());
    ByteBuffer batches = ByteBuffer.allocate(endOffsets.size() * BatchFormat.HEADER_BYTES);
    var builder = new RecordBatchBuilder(Compression.NONE);
    long offset = part.firstOffset();
    for (long endOffset : endOffsets) {
      ByteBuffer batch = builder.buildSparse(Math.toIntExact(endOffset - offset));
      batch.putLong(BatchFormat.BASE_OFFSET, offset);
      batch.putInt(BatchFormat.LEADER_EPOCH, epochs.epochAt(Math.max(offset, startOffset)));
      batches.put(batch);
      offset = endOffset;
    }
    return batches.flip();
  }

  private RemoteSegmentReader.ObjectFile file() {
    var segment = new RemoteSegment(object.key(), bounds.sizeBytes(), "", bounds.sizeBytes());
    return new RemoteSegmentReader.ObjectFile(object, segment, true);
  }

  private BatchVerifier batchVerifier() {
    return new BatchVerifier(epochs, startOffset);
  }
}
