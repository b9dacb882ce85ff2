package io.ottla.storage.ids;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A sequence of {@link IdRecord}s that can be searched by hash, with the same small heap for any
 * number of them.
 *
 * <h2>On disk</h2>
 *
 * The records are in the {@link IdBlocks} of an ordinary {@link PartitionLog}, and are therefore
 * checkpointed, copied, repaired and backed up like events. The newest are in a {@link Tail} until
 * they are worth a block. The subdirectory {@value #INDEX_DIRECTORY} has the {@link IdIndex}.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>The blocks and the tail depend only on the calls to {@link #append} and {@link #expire},
 *       which read no file.
 *   <li>A lookup that returns a record also returns all later ones with any of its hashes.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * The apply thread appends, expires and closes. Any thread may call the other methods.
 *
 * <h2>Failure</h2>
 *
 * Lookups fail while a corrupt block is being repaired. If that takes longer than {@link
 * #REPAIR_TIMEOUT}, they ignore all records up to it until it is repaired, because it may have
 * superseded any of them.
 */
public final class IdLog {
  /** The name of the subdirectory with the index. */
  public static final String INDEX_DIRECTORY = "index";

  /** How long lookups wait for the repair of a block. */
  public static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(IdLog.class);

  /** The smallest block that is written before it is old. Its overhead is 3 bytes per record. */
  private static final int MIN_BLOCK_BYTES = 32 * IdRecord.BYTES;

  private static final long NOT_DAMAGED = Long.MAX_VALUE;

  private final PartitionLog log;
  private final IdBlocks blocks;
  private final IdIndex index;
  private final int retainedBytes;

  /** Guarded by this object, together with the end offset of the log. */
  private Tail tail;

  private volatile long damagedSinceMs = NOT_DAMAGED;
  private volatile long ignoredBelow;

  /**
   * The replicated state of an id log apart from its blocks. Immutable.
   *
   * @param recordCount how many records have ever been appended
   * @param forgottenUpToMs the guarded time up to which records may be missing, or 0
   * @param records the newest ones, which are in no block
   */
  public record Tail(long recordCount, long forgottenUpToMs, ByteBuffer records) {
    /** Returns the tail of a new log. */
    public static Tail empty(long forgottenUpToMs) {
      return new Tail(0, forgottenUpToMs, ByteBuffer.allocate(0));
    }
  }

  /**
   * The result of a lookup.
   *
   * @param records in append order; may include some with other hashes
   * @param recordCount that of the {@link Tail}, as of the lookup
   */
  public record Found(List<IdRecord> records, long recordCount) {}

  /** Receives the records of a log, a block at a time. */
  @FunctionalInterface
  public interface BlockConsumer {
    void accept(List<IdRecord> records) throws IOException;
  }

  /**
   * Uses an open log, which the caller closes after this one.
   *
   * @param logId distinguishes the log's index files from those of others
   * @param retainedRecords how many of the newest records stay on the heap, for {@link #since}
   */
  public IdLog(Disk disk, PartitionLog log, UUID logId, Tail tail, int retainedRecords) {
    this.log = log;
    this.blocks = new IdBlocks(log);
    this.index = new IdIndex(disk, blocks, logId);
    this.retainedBytes = retainedRecords * IdRecord.BYTES;
    this.tail = new Tail(tail.recordCount(), tail.forgottenUpToMs(), copyOf(tail.records(), 0));
  }

  public synchronized Tail tail() {
    return tail;
  }

  /** Returns the guarded time up to which lookups may miss records, also because of damage. */
  public long forgottenUpToMs() {
    long lastMissing = Math.max(ignoredBelow, log.startOffset()) - 1;
    SegmentSummary segment = log.segments(lastMissing, lastMissing).getFirst();
    return Math.max(
        tail().forgottenUpToMs(),
        segment.baseOffset() <= lastMissing ? segment.lastAppendTimeMs() : 0);
  }

  /** Returns whether a block is known to be corrupt, and has not been repaired. */
  public boolean isDamaged() {
    return blocks.intactFrom() > log.startOffset();
  }

  /** Returns the disk space that the blocks and their index take. */
  public long sizeBytes() {
    return log.sizeBytes() + index.sizeBytes();
  }

  /** Appends records, with the term and the append time of the entry that is being applied. */
  public synchronized void append(List<IdRecord> records, int term, long nowMs) throws IOException {
    ByteBuffer all = copyOf(tail.records(), records.size() * IdRecord.BYTES);
    all.position(all.limit()).limit(all.capacity());
    records.forEach(record -> record.writeTo(all));
    int surplusBytes = all.flip().limit() - retainedBytes;
    if (surplusBytes >= MIN_BLOCK_BYTES) {
      blocks.append(all.slice(0, surplusBytes), term, nowMs);
      all.position(surplusBytes);
    }
    ByteBuffer rest = all.position() == 0 ? all : copyOf(all, 0);
    tail = new Tail(tail.recordCount() + records.size(), tail.forgottenUpToMs(), rest);
  }

  private static ByteBuffer copyOf(ByteBuffer records, int spareBytes) {
    return ByteBuffer.allocate(records.remaining() + spareBytes).put(records.duplicate()).flip();
  }

  /** Returns the guarded time after which {@link #expire} has an effect, or the maximum. */
  public long nextExpiryMs(long windowMs, long segmentMs) {
    long startOffset = log.startOffset();
    SegmentSummary oldest = log.segments(startOffset, startOffset).getFirst();
    return Math.min(
        startOffset == log.endOffset() ? Long.MAX_VALUE : oldest.lastAppendTimeMs() + windowMs,
        tailDueMs(segmentMs));
  }

  private long tailDueMs(long segmentMs) {
    ByteBuffer records = tail().records();
    return records.hasRemaining()
        ? IdRecord.readAt(records, 0).timeMs() + segmentMs
        : Long.MAX_VALUE;
  }

  /**
   * Deletes the segments whose records are all older than a window, and writes out a tail that is
   * older than the time limit of a segment.
   */
  public synchronized void expire(long windowMs, int term, long nowMs) throws IOException {
    ByteBuffer records = tail.records();
    if (tailDueMs(log.config().segmentMs()) < nowMs) {
      blocks.append(records, term, nowMs);
      records = ByteBuffer.allocate(0);
    }
    long forgottenUpToMs = tail.forgottenUpToMs();
    List<SegmentSummary> segments = log.segments();
    for (int i = 0; i < segments.size(); i++) {
      SegmentSummary segment = segments.get(i);
      if (segment.sizeBytes() == 0 || segment.lastAppendTimeMs() + windowMs >= nowMs) {
        break;
      }
      forgottenUpToMs = Math.max(forgottenUpToMs, segment.lastAppendTimeMs());
      log.advanceLogStartOffset(
          i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : log.endOffset());
    }
    tail = new Tail(tail.recordCount(), forgottenUpToMs, records);
  }

  /** Returns the records after a number of earlier ones, if they are all still on the heap. */
  public Optional<List<IdRecord>> since(long recordCount) {
    Tail current = tail();
    long sizeBytes = (current.recordCount() - recordCount) * IdRecord.BYTES;
    int limit = current.records().limit();
    return sizeBytes < 0 || sizeBytes > limit
        ? Optional.empty()
        : Optional.of(parse(current.records().slice(limit - (int) sizeBytes, (int) sizeBytes)));
  }

  /**
   * Finds the records that have any of some hashes. Blocks for the disk.
   *
   * @param nowMs the guarded time
   * @throws IOException also while the log is being repaired or indexed. A retry may succeed
   */
  public Found find(long[] hashes, long nowMs) throws IOException {
    Tail current;
    long endOffset;
    synchronized (this) {
      current = tail;
      endOffset = log.endOffset();
    }
    long fromOffset = Math.min(trustedFrom(nowMs), endOffset);
    IdIndex.Candidates candidates = index.find(hashes, fromOffset, endOffset);

    int mask = Integer.highestOneBit(Math.clamp(hashes.length * 256L, 4096, 1 << 22)) - 1;
    var wanted = new BitSet(mask + 1);
    for (long hash : hashes) {
      wanted.set((int) hash & mask);
    }
    List<IdRecord> found = new ArrayList<>();
    IdBlocks.Visitor select =
        (_, records) -> {
          for (int at = 0; at < records.limit(); at += IdRecord.BYTES) {
            if (wanted.get((int) records.getLong(at) & mask)) {
              found.add(IdRecord.readAt(records, at));
            }
          }
        };
    for (long offset : candidates.offsets()) {
      blocks.read(offset, offset + 1, select);
    }
    blocks.read(candidates.scanFrom(), endOffset, select);
    select.visit(endOffset, current.records());
    return new Found(found, current.recordCount());
  }

  private long trustedFrom(long nowMs) throws IOException {
    long intactFrom = blocks.intactFrom();
    if (intactFrom <= log.startOffset()) {
      damagedSinceMs = NOT_DAMAGED;
      ignoredBelow = 0;
      return intactFrom;
    }
    damagedSinceMs = Math.min(damagedSinceMs, nowMs);
    if (nowMs - damagedSinceMs < REPAIR_TIMEOUT.toMillis()) {
      throw new IOException("their log is being repaired");
    }
    if (ignoredBelow != intactFrom) {
      ignoredBelow = intactFrom;
      LOG.warn(
          "ignoring ids that no replica could repair: directory={} belowOffset={}",
          log.directory(),
          intactFrom);
    }
    return intactFrom;
  }

  /**
   * Reads the records in order, except those up to a corrupt block, which lookups also ignore. The
   * log must not change meanwhile.
   */
  public void forEachBlock(BlockConsumer consumer) throws IOException {
    var _ = log.repair().scrub(Optional.empty(), Long.MAX_VALUE);
    ignoredBelow = blocks.intactFrom();
    blocks.read(ignoredBelow, log.endOffset(), (_, records) -> consumer.accept(parse(records)));
    consumer.accept(parse(tail().records()));
  }

  /** Returns the records in the remaining bytes of a buffer. */
  public static List<IdRecord> parse(ByteBuffer bytes) {
    List<IdRecord> records = new ArrayList<>();
    for (int at = bytes.position(); at + IdRecord.BYTES <= bytes.limit(); at += IdRecord.BYTES) {
      records.add(IdRecord.readAt(bytes, at));
    }
    return records;
  }

  /**
   * Does one step of the index's maintenance, which may take seconds. One thread at a time.
   *
   * @param reserveBytes gives the free space that a merge must leave
   * @return whether more may be due
   */
  public boolean updateIndex(ToLongFunction<DiskSpace> reserveBytes) throws IOException {
    return index.update(reserveBytes);
  }

  /** Ends all use of the index, and leaves its files in place. */
  public void close() throws IOException {
    index.close();
  }
}
