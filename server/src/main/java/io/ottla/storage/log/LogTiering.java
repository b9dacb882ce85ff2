package io.ottla.storage.log;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentObjects;
import io.ottla.storage.segment.SegmentSalvage;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Moves the closed segments of a log between the disk and the bucket. Only the log's writer calls
 * {@link #offload} and {@link #recall}; the other methods are thread-safe.
 *
 * <p>Offloading replaces a segment's files with a reference to its object. Recalling makes records
 * local again, so that they can be erased or compacted. It proceeds from the end of a segment, and
 * turns each part into a segment of its own. The log is therefore complete after every step.
 *
 * <p>For a recall, the leader downloads the last 2 MiB of an offloaded segment, and replicates them
 * in {@code RecallBatches}. Each part becomes a local segment, and the offloaded one gets shorter.
 * Every step leaves a complete log, which a checkpoint can describe and a new leader can continue.
 * Compaction needs this only if offloading raced with the change of the cleanup policy, which is
 * otherwise rejected. An offload and a recall name the rewrite count of their segment, so a late
 * one cannot undo an erasure.
 *
 * <p>An erasure by key recalls only the segments that have a key, and merges their parts again.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Neither operation accesses the bucket, or changes what a committed read returns.
 *   <li>Both operations name the rewrite count of their segment, so that one that is applied late
 *       cannot bring back records that have been erased since.
 * </ul>
 */
public final class LogTiering {
  private final PartitionLog log;

  LogTiering(PartitionLog log) {
    this.log = log;
  }

  /**
   * The last batches of an offloaded segment. Immutable.
   *
   * @param baseOffset the segment's base offset
   * @param rewrites its {@link SegmentSummary#compactions}
   * @param nextOffset the segment's end offset, exclusive
   * @param positionBytes the position of the first of these batches in the segment
   * @param batches at least one batch; those of aborted transactions have no records
   */
  public record Recall(
      long baseOffset, int rewrites, long nextOffset, long positionBytes, ByteBuffer batches) {}

  /** A part of a damaged segment, and the recall of what takes its place. Immutable. */
  public record SalvageStep(SegmentSalvage.Part part, Recall recall) {}

  /**
   * An offloaded segment. Immutable.
   *
   * @param firstOffset its first offset that has not been deleted
   * @param nextOffset its end offset, exclusive
   */
  public record Offloaded(RemoteSegment object, long firstOffset, long nextOffset) {}

  /** Returns the offloaded segments in offset order. */
  public List<Offloaded> offloadedSegments() {
    return log.currentSegments().stream()
        .filter(Segment::isRemote)
        .map(segment ->
            new Offloaded(
                segment.remoteObject().orElseThrow(),
                Math.max(segment.baseOffset(), log.startOffset()),
                segment.nextOffset()))
        .toList();
  }

  /**
   * The file that an offloaded segment had, which may be deleted at any time. Immutable.
   *
   * @param trailer what follows its bytes in the object; see {@link SegmentObjects}
   */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  public record ObsoleteFile(Disk disk, Path path, long sizeBytes, byte[] trailer) {}

  /**
   * Returns the file of the offloaded segment with this object, unless it has been deleted. Reads
   * the whole file.
   *
   * @throws CorruptBatchException if the file is corrupt
   */
  public Optional<ObsoleteFile> obsoleteFileOf(String objectKey) throws IOException {
    for (Segment remote : log.currentSegments()) {
      if (remote.remoteObject().filter(object -> object.key().equals(objectKey)).isEmpty()) {
        continue;
      }
      for (Segment local : log.segmentsOnDisk()) {
        if (!local.isRemote() && local.path().equals(remote.path())) {
          return Optional.of(describe(local));
        }
      }
    }
    return Optional.empty();
  }

  private ObsoleteFile describe(Segment local) throws IOException {
    try (DiskFile file = log.disk().open(local.path(), Disk.OpenMode.READ)) {
      byte[] trailer =
          SegmentObjects.trailer(file, local.path(), local.summary(), local.nextOffset());
      return new ObsoleteFile(log.disk(), local.path(), local.summary().sizeBytes(), trailer);
    }
  }

  /** Returns whether any of the offsets {@code [firstOffset, nextOffset)} is offloaded. */
  public boolean hasOffloaded(long firstOffset, long nextOffset) {
    SegmentList segments = log.currentSegments();
    return segments
        .subList(segments.floorIndex(firstOffset), segments.floorIndex(nextOffset - 1) + 1)
        .stream()
        .anyMatch(Segment::isRemote);
  }

  /** Returns the size and the end of the offloaded segments. */
  public RemoteExtent extent() {
    return log.currentSegments().remoteExtent();
  }

  /**
   * Returns the closed local segments that contain neither deleted records nor open transactions,
   * in offset order.
   */
  public List<SegmentSummary> offloadableSegments() {
    List<Segment> segments = log.currentSegments();
    return segments.subList(0, segments.size() - 1).stream()
        .filter(this::isOffloadable)
        .map(Segment::summary)
        .toList();
  }

  private boolean isOffloadable(Segment closed) {
    return !closed.isRemote()
        && closed.baseOffset() >= log.startOffset()
        && closed.nextOffset() <= log.lastStableOffset();
  }

  /**
   * Offloads a segment. {@link LogCapture#obsoleteFiles} then lists its files.
   *
   * @return false, leaving the log unchanged, unless the segment is {@linkplain
   *     #offloadableSegments offloadable} and the object holds all of it
   */
  public boolean offload(long baseOffset, int rewrites, RemoteSegment object) throws IOException {
    SegmentList segments = log.currentSegments();
    int index = segments.indexOfBaseOffset(baseOffset);
    if (index < 0 || index == segments.size() - 1) {
      return false;
    }
    Segment local = segments.get(index);
    if (!isOffloadable(local)
        || local.summary().compactions() != rewrites
        || local.summary().sizeBytes() != object.logBytes()) {
      return false;
    }
    log.replace(index, index + 1, log.openRemote(local.summary(), local.nextOffset(), object));
    return true;
  }

  /**
   * Downloads the next part to recall from the first offloaded segment that overlaps the offsets
   * {@code [fromOffset, belowOffset)}. Blocks.
   *
   * @param maxBytes the size limit, which a single batch may exceed
   * @return empty if there is no such segment
   */
  public Optional<Recall> nextRecall(long fromOffset, long belowOffset, int maxBytes)
      throws IOException {
    List<AbortIndex> abortIndexes = log.transactions().indexes();
    for (Segment segment : log.currentSegments()) {
      if (segment.isRemote()
          && segment.baseOffset() < belowOffset
          && segment.nextOffset() > fromOffset) {
        ByteBuffer tail = segment.readTail(log.startOffset(), maxBytes, log.batchVerifier());
        long positionBytes = segment.summary().sizeBytes() - tail.remaining();
        return Optional.of(
            new Recall(
                segment.baseOffset(),
                segment.summary().compactions(),
                segment.nextOffset(),
                positionBytes,
                log.reader().stripAborted(tail, abortIndexes)));
      }
    }
    return Optional.empty();
  }

  /**
   * Recalls what is left of an offloaded segment whose object is damaged. Blocks for the bucket,
   * and does nothing if the log no longer has that object.
   *
   * @param apply has all replicas {@link #recall} a step, or throws
   */
  public void salvage(SegmentSalvage.DamagedObject object, ParallelIo.IoConsumer<SalvageStep> apply)
      throws IOException {
    List<AbortIndex> abortIndexes = log.transactions().indexes();
    for (Segment segment : log.currentSegments()) {
      if (segment.remoteObject().filter(remote -> remote.key().equals(object.key())).isEmpty()) {
        continue;
      }
      var salvage = new SegmentSalvage(object, segment.bounds(), log.epochs(), log.startOffset());
      for (SegmentSalvage.Part part : salvage.findParts().reversed()) {
        if (part.nextOffset() > log.startOffset()) {
          ByteBuffer batches = log.reader().stripAborted(salvage.read(part), abortIndexes);
          var recall =
              new Recall(
                  segment.baseOffset(),
                  segment.summary().compactions(),
                  part.nextOffset(),
                  part.positionBytes(),
                  batches);
          apply.accept(new SalvageStep(part, recall));
        }
      }
    }
  }

  /**
   * Writes recalled batches to a new segment, and shortens the offloaded one. Removes it if none of
   * its remaining records is readable.
   *
   * @return false, leaving the log unchanged, unless the batches are the end of an offloaded
   *     segment
   */
  public boolean recall(Recall recall) throws IOException {
    SegmentList segments = log.currentSegments();
    int index = segments.indexOfBaseOffset(recall.nextOffset()) - 1;
    long firstOffset =
        recall.batches().getLong(recall.batches().position() + BatchFormat.BASE_OFFSET);
    if (index < 0 || !segments.get(index).isRemote()) {
      return false;
    }
    Segment remote = segments.get(index);
    if (remote.baseOffset() != recall.baseOffset()
        || remote.summary().compactions() != recall.rewrites()) {
      return false;
    }
    SegmentSummary summary = remote.summary();
    Segment local = write(recall.batches(), firstOffset, summary);
    if (firstOffset <= Math.max(summary.baseOffset(), log.startOffset())) {
      log.replace(index, index + 1, local);
    } else {
      var shortened =
          new SegmentSummary(
              summary.baseOffset(),
              summary.compactions(),
              recall.positionBytes(),
              summary.lastAppendTimeMs(),
              summary.maxTimestampMs(),
              summary.firstAppendTimeMs());
      log.replace(
          index,
          index + 1,
          log.openRemote(shortened, firstOffset, remote.remoteObject().orElseThrow()),
          local);
    }
    return true;
  }

  private Segment write(ByteBuffer batches, long firstOffset, SegmentSummary source)
      throws IOException {
    Segment segment =
        log.createSegment(firstOffset, SegmentNames.rewritesOfPart(source, firstOffset));
    try {
      for (RecordBatch batch : RecordBatches.iterate(batches.slice())) {
        segment.append(batch.bytes(), 0);
      }
      segment.seal(source.firstAppendTimeMs(), source.lastAppendTimeMs());
      return segment;
    } catch (IOException | RuntimeException | Error e) {
      segment.close();
      throw e;
    }
  }
}
