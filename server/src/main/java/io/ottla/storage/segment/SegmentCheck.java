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
 * Checks one segment's batches for damage, below the size that was published when this object was
 * created. Has one owner.
 *
 * <p>A check that begins in the middle starts at a whole batch to which an index entry leads. So it
 * never takes a wrong position for the start of a batch.
 */
public final class SegmentCheck {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final Segment segment;
  private final SegmentVerifier.SurveyBounds bounds;
  private final BatchVerifier judge;

  /**
   * Creates a check of the part that is published now.
   *
   * @param judge called after the published size is read, so that it knows the epochs of all
   *     published batches
   */
  public SegmentCheck(Segment segment, Supplier<BatchVerifier> judge) {
    this.segment = segment;
    this.bounds = segment.bounds();
    this.judge = judge.get();
  }

  /** An operation on an open file. */
  @FunctionalInterface
  public interface Use<T> {
    T with(DiskFile file) throws IOException;
  }

  /**
   * Returns a survey of all batches from a batch's position on; the file must stay open meanwhile.
   */
  public SegmentVerifier survey(DiskFile file, long positionBytes, long offset) {
    return new SegmentVerifier(file, segment.path(), bounds, judge, positionBytes, offset);
  }

  /** Returns the damage between the index entry before a position and the position, inclusive. */
  public List<DamagedRange> damageUpTo(long positionBytes) throws IOException {
    return segment.using(
        file -> {
          List<DamagedRange> damage = new ArrayList<>();
          SegmentVerifier survey = surveyTo(file, positionBytes);
          while (survey.next() && survey.positionBytes() <= positionBytes) {
            if (!survey.isWhole()) {
              damage.add(survey.damage());
            }
          }
          return damage;
        });
  }

  /** Returns the whole batch that begins at a position; empty if there is none. */
  public Optional<ByteBuffer> batchAt(long positionBytes) throws IOException {
    return segment.using(
        file -> {
          SegmentVerifier survey = surveyTo(file, positionBytes);
          while (survey.next() && survey.positionBytes() <= positionBytes) {
            if (survey.positionBytes() == positionBytes && survey.isWhole()) {
              return Optional.of(copy(survey.batch()));
            }
          }
          return Optional.empty();
        });
  }

  /**
   * Returns the whole batch that holds an offset, even if there is damage in front of it.
   *
   * @throws CorruptBatchException if the offset lies in damage
   */
  public ByteBuffer batchHolding(long offset) throws IOException {
    return segment.using(
        file -> {
          SegmentIndexes indexes = segment.indexes();
          int entry = indexes.offsets().floor(offset - bounds.summary().baseOffset());
          SegmentVerifier survey = surveyFrom(file, indexes, entry);
          while (survey.next()) {
            if (survey.nextOffset() > offset) {
              if (survey.isWhole()) {
                return copy(survey.batch());
              }
              throw survey.damage().toException();
            }
          }
          throw new CorruptBatchException("no batch reaches the offset")
              .at(segment.path(), bounds.sizeBytes());
        });
  }

  /** Returns a digest of the first {@code sizeBytes} of the file, damaged bytes included. */
  public SegmentDigest digest(long sizeBytes) throws IOException {
    MessageDigest digest = sha256();
    List<DamagedRange> damage = new ArrayList<>();
    return segment.using(
        file -> {
          SegmentVerifier survey = survey(file, 0, bounds.summary().baseOffset());
          while (survey.next() && survey.positionBytes() < sizeBytes) {
            if (survey.isWhole()) {
              digest.update(survey.batch().bytes());
            } else {
              damage.add(survey.damage());
              long endBytes = Math.min(sizeBytes, survey.nextPositionBytes());
              update(digest, file, survey.positionBytes(), endBytes);
            }
          }
          return new SegmentDigest(HexFormat.of().formatHex(digest.digest()), sizeBytes, damage);
        });
  }

  private static void update(MessageDigest digest, DiskFile file, long fromBytes, long endBytes)
      throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (long at = fromBytes; at < endBytes; at += CHUNK_BYTES) {
      chunk.clear().limit((int) Math.min(CHUNK_BYTES, endBytes - at));
      file.read(chunk, at);
      digest.update(chunk.flip());
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  private SegmentVerifier surveyTo(DiskFile file, long positionBytes) throws IOException {
    SegmentIndexes indexes = segment.indexes();
    return surveyFrom(file, indexes, indexes.offsets().floorOfPosition(positionBytes));
  }

  /**
   * Starts a survey at an index entry or, if that entry does not lead to a whole batch, at an
   * earlier one. Does not search: an entry of a damaged batch costs only the read of its header, or
   * of that batch.
   */
  private SegmentVerifier surveyFrom(DiskFile file, SegmentIndexes indexes, int firstEntry)
      throws IOException {
    for (int entry = firstEntry; entry >= 0; entry--) {
      long at = indexes.offsets().positionBytes(entry);
      long lastOffset = bounds.summary().baseOffset() + indexes.offsets().relativeOffset(entry);
      OptionalLong baseOffset = startOfWhole(file, at, lastOffset);
      if (baseOffset.isPresent()) {
        return survey(file, at, baseOffset.getAsLong());
      }
    }
    return survey(file, 0, bounds.summary().baseOffset());
  }

  /** Returns the base offset of the whole batch to which an entry leads; empty if there is none. */
  private OptionalLong startOfWhole(DiskFile file, long positionBytes, long lastOffset)
      throws IOException {
    try {
      ByteBuffer header = ByteBuffer.allocate(BatchFormat.HEADER_BYTES);
      int count = file.read(header, positionBytes);
      int sizeBytes = BatchFormat.sizeBytesAt(header.flip(), 0);
      if (count < BatchFormat.HEADER_BYTES || sizeBytes > bounds.sizeBytes() - positionBytes) {
        return OptionalLong.empty();
      }
      long baseOffset = header.getLong(BatchFormat.BASE_OFFSET);
      if (baseOffset + header.getInt(BatchFormat.LAST_OFFSET_DELTA) != lastOffset
          || lastOffset >= bounds.nextOffset()) {
        return OptionalLong.empty();
      }
      ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
      file.read(bytes, positionBytes);
      judge.verify(bytes.flip(), baseOffset);
      return OptionalLong.of(baseOffset);
    } catch (CorruptBatchException e) {
      return OptionalLong.empty();
    }
  }

  private static ByteBuffer copy(RecordBatch batch) {
    return ByteBuffer.allocate(batch.sizeBytes()).put(batch.bytes()).flip();
  }
}
