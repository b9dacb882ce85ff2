package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Checks a segment for corruption, up to the size that was published when this object was created.
 * Not thread-safe.
 *
 * <p>A check that begins mid-segment starts at an intact batch that an index entry points to, so it
 * never mistakes an arbitrary position for a batch boundary.
 */
public final class SegmentChecker {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final Segment segment;
  private final SegmentVerifier.Bounds bounds;
  private final BatchVerifier batchVerifier;

  /**
   * Creates a checker for the currently published data.
   *
   * @param batchVerifier invoked after the published size is read, so that the verifier covers the
   *     epochs of all published batches
   */
  public SegmentChecker(Segment segment, Supplier<BatchVerifier> batchVerifier) {
    this.segment = segment;
    this.bounds = segment.bounds();
    this.batchVerifier = batchVerifier.get();
  }

  /** An operation on an open file. */
  @FunctionalInterface
  public interface FileOperation<T> {
    T apply(DiskFile file) throws IOException;
  }

  /**
   * Returns a verifier that starts at the batch with the given position and base offset. The file
   * must stay open while it is in use.
   */
  public SegmentVerifier verifierAt(DiskFile file, long positionBytes, long offset) {
    return new SegmentVerifier(file, segment.path(), bounds, batchVerifier, positionBytes, offset);
  }

  /**
   * Returns the corrupt ranges from the preceding index entry up to and including the given
   * position.
   */
  public List<CorruptRange> corruptRangesUpTo(long positionBytes) throws IOException {
    return segment.withIndexes((file, indexes) -> {
      List<CorruptRange> corruptRanges = new ArrayList<>();
      SegmentVerifier verifier = verifierBefore(file, indexes.offsets(), positionBytes);
      while (verifier.next() && verifier.positionBytes() <= positionBytes) {
        if (!verifier.isIntact()) {
          corruptRanges.add(verifier.corruptRange());
        }
      }
      return corruptRanges;
    });
  }

  /** Returns a copy of the intact batch that starts at a position, or empty if there is none. */
  public Optional<ByteBuffer> batchAt(long positionBytes) throws IOException {
    return segment.withIndexes((file, indexes) -> {
      SegmentVerifier verifier = verifierBefore(file, indexes.offsets(), positionBytes);
      while (verifier.next() && verifier.positionBytes() <= positionBytes) {
        if (verifier.positionBytes() == positionBytes && verifier.isIntact()) {
          return Optional.of(copy(verifier.batch()));
        }
      }
      return Optional.empty();
    });
  }

  /**
   * Returns a copy of the intact batch that contains an offset, skipping any corruption before it.
   *
   * @throws CorruptBatchException if the offset is in a corrupt range
   */
  public ByteBuffer batchContaining(long offset) throws IOException {
    return segment.withIndexes((file, indexes) -> {
      SparseIndex.Entry entry =
          indexes.offsets().floorByKey(offset - bounds.summary().baseOffset());
      SegmentVerifier verifier =
          verifierBefore(file, indexes.offsets(), entry == null ? 0 : entry.value());
      while (verifier.next()) {
        if (verifier.nextOffset() > offset) {
          if (verifier.isIntact()) {
            return copy(verifier.batch());
          }
          throw verifier.corruptRange().toException();
        }
      }
      throw new CorruptBatchException("no batch contains the offset")
          .withLocation(segment.path(), bounds.sizeBytes());
    });
  }

  /**
   * Computes the digest of the first {@code sizeBytes} bytes of the file, including corrupt ones.
   */
  public SegmentDigest digest(long sizeBytes) throws IOException {
    MessageDigest digest = sha256();
    List<CorruptRange> corruptRanges = new ArrayList<>();
    return segment.withFile(file -> {
      SegmentVerifier verifier = verifierAt(file, 0, bounds.summary().baseOffset());
      while (verifier.next() && verifier.positionBytes() < sizeBytes) {
        if (verifier.isIntact()) {
          digest.update(verifier.batch().bytes());
        } else {
          corruptRanges.add(verifier.corruptRange());
          long endBytes = Math.min(sizeBytes, verifier.nextPositionBytes());
          digestRange(digest, file, verifier.positionBytes(), endBytes);
        }
      }
      return new SegmentDigest(HexFormat.of().formatHex(digest.digest()), sizeBytes, corruptRanges);
    });
  }

  private static void digestRange(
      MessageDigest digest, DiskFile file, long fromBytes, long endBytes) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (long position = fromBytes; position < endBytes; position += CHUNK_BYTES) {
      chunk.clear().limit((int) Math.min(CHUNK_BYTES, endBytes - position));
      file.read(chunk, position);
      digest.update(chunk.flip());
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /**
   * Returns a verifier that starts at the last index entry at or before a position that points to
   * an intact batch. Does not search for batch boundaries, so each skipped entry costs at most a
   * lookup and a read of its batch.
   */
  private SegmentVerifier verifierBefore(DiskFile file, SparseIndex offsets, long positionBytes)
      throws IOException {
    for (SparseIndex.Entry entry = offsets.floorByValue(positionBytes);
        entry != null;
        entry = offsets.floorByValue(entry.value() - 1L)) {
      long lastOffset = bounds.summary().baseOffset() + entry.key();
      OptionalLong baseOffset = baseOffsetIfIntact(file, entry.value(), lastOffset);
      if (baseOffset.isPresent()) {
        return verifierAt(file, entry.value(), baseOffset.getAsLong());
      }
    }
    return verifierAt(file, 0, bounds.summary().baseOffset());
  }

  /**
   * Returns the base offset of the batch that an index entry points to, or empty if the batch is
   * corrupt or does not match the entry.
   */
  private OptionalLong baseOffsetIfIntact(DiskFile file, long positionBytes, long lastOffset)
      throws IOException {
    try {
      ByteBuffer header = ByteBuffer.allocate(BatchFormat.HEADER_BYTES);
      int bytesRead = file.read(header, positionBytes);
      int sizeBytes = BatchFormat.sizeBytesAt(header.flip(), 0);
      if (bytesRead < BatchFormat.HEADER_BYTES || sizeBytes > bounds.sizeBytes() - positionBytes) {
        return OptionalLong.empty();
      }
      long baseOffset = header.getLong(BatchFormat.BASE_OFFSET);
      if (baseOffset + header.getInt(BatchFormat.LAST_OFFSET_DELTA) != lastOffset
          || lastOffset >= bounds.nextOffset()) {
        return OptionalLong.empty();
      }
      ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
      file.read(bytes, positionBytes);
      batchVerifier.verify(bytes.flip(), baseOffset);
      return OptionalLong.of(baseOffset);
    } catch (CorruptBatchException e) {
      return OptionalLong.empty();
    }
  }

  private static ByteBuffer copy(RecordBatch batch) {
    return ByteBuffer.allocate(batch.sizeBytes()).put(batch.bytes()).flip();
  }
}
