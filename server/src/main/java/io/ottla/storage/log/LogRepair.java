package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.DamagedRange;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentCheck;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds damaged batches of a log and replaces them with other replicas' copies. Thread-safe.
 *
 * <h2>Always true</h2>
 *
 * Only bytes that are not a whole batch are overwritten. The replacement is a batch that another
 * replica has at the same place of the same file. Its checksum, base offset and epoch are right.
 * Files are the same bytes on all replicas, so the repair restores the original bytes.
 *
 * <h2>Threads</h2>
 *
 * Any thread may repair below the published end, while the apply thread appends, trims or compacts.
 * A reader sees damaged bytes, the right ones, or a mixture that its checksum refuses. Two threads
 * that meet the same damage repair it once. No lock is held. Two replicas may repair each other at
 * the same time: each gives only batches that it has verified.
 *
 * <h2>Failure</h2>
 *
 * A failed write or force leaves the segment's file in doubt: the next checkpoint fails.
 */
public final class LogRepair {
  private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

  /**
   * The most bytes that one read repairs, and that one step repairs: the reader waits for the
   * repair.
   */
  static final long MOST_BYTES = 16L << 20;

  private final Supplier<List<Segment>> current;
  private final Supplier<List<Segment>> present;
  private final Supplier<BatchVerifier> judge;
  private final Map<BatchPosition, CompletableFuture<Point>> underWay = new ConcurrentHashMap<>();
  private final Map<BatchPosition, DamagedRange> known = new ConcurrentHashMap<>();
  private final Set<BatchPosition> said = ConcurrentHashMap.newKeySet();
  private volatile BatchCopies copies = BatchCopies.NONE;

  /** The outcome of a repair. */
  enum RepairOutcome {
    /** At least the first damaged batch is whole again. */
    REPAIRED,
    /** There was no damage. */
    WHOLE,
    /** No other replica that can be reached now has a whole copy. */
    NO_COPY
  }

  /** An operation that reads a segment. */
  @FunctionalInterface
  interface SegmentRead<T> {
    T read() throws IOException;
  }

  /**
   * The place at which a scrub continues. Immutable.
   *
   * @param place of the next batch
   * @param offset the base offset of that batch
   */
  public record ScrubPoint(BatchPosition place, long offset) {}

  /**
   * The result of a scrub. Immutable.
   *
   * @param next the place to continue; empty if the log's end is reached
   * @param bytes the number of bytes read
   * @param damaged the number of damaged ranges found
   * @param repaired the number of those ranges that are whole again
   */
  public record Scrubbed(Optional<ScrubPoint> next, long bytes, int damaged, int repaired) {}

  /**
   * Creates the repair of one log.
   *
   * @param current the log's segments
   * @param present the log's segments and those that left it, as long as their files exist
   * @param judge the rules that the log's batches satisfy now
   */
  LogRepair(
      Supplier<List<Segment>> current,
      Supplier<List<Segment>> present,
      Supplier<BatchVerifier> judge) {
    this.current = current;
    this.present = present;
    this.judge = judge;
  }

  /** Sets the source of copies; before this call there is none. */
  public void copyFrom(BatchCopies others) {
    copies = others;
  }

  /**
   * Returns the whole batch that begins at a place, for other replicas; empty if this replica has
   * none.
   */
  public Optional<ByteBuffer> batchAt(BatchPosition place) throws IOException {
    for (Segment segment : present.get()) {
      if (place.isIn(segment.summary())) {
        return new SegmentCheck(segment, judge).batchAt(place.positionBytes());
      }
    }
    return Optional.empty();
  }

  /**
   * Returns a digest of the first bytes of a segment, and notes the damage in them. The result is
   * empty if the log has no such segment, or a shorter one.
   *
   * @param segment another replica's segment, whose size is the number of bytes to read
   */
  public Optional<SegmentDigest> digest(SegmentSummary segment) throws IOException {
    for (Segment each : current.get()) {
      SegmentSummary own = each.summary();
      if (own.baseOffset() == segment.baseOffset()
          && own.compactions() == segment.compactions()
          && own.sizeBytes() >= segment.sizeBytes()) {
        SegmentDigest digest = new SegmentCheck(each, judge).digest(segment.sizeBytes());
        digest.damage().forEach(this::note);
        return Optional.of(digest);
      }
    }
    return Optional.empty();
  }

  /** The damage that was found and is not repaired yet. */
  public List<DamagedRange> knownDamage() {
    List<Segment> now = current.get();
    known
        .keySet()
        .removeIf(place -> now.stream().noneMatch(segment -> place.isIn(segment.summary())));
    said.retainAll(known.keySet());
    return List.copyOf(known.values());
  }

  /** Tries again to repair the known damage; returns the number of ranges that are whole again. */
  public int repairKnown() throws IOException {
    int repaired = 0;
    for (DamagedRange range : knownDamage()) {
      for (Segment segment : current.get()) {
        if (range.place().isIn(segment.summary()) && repairAll(segment, range)) {
          repaired++;
        }
      }
    }
    return repaired;
  }

  /**
   * Verifies batches from a place on, and repairs damaged ones.
   *
   * @param from empty for the log's start
   * @param maxBytes the number of bytes after which the scrub stops, at the end of a whole batch
   */
  public Scrubbed scrub(Optional<ScrubPoint> from, long maxBytes) throws IOException {
    Tally tally = new Tally();
    for (Segment segment : current.get()) {
      SegmentSummary summary = segment.summary();
      boolean isBehind =
          from.isPresent() && summary.baseOffset() < from.get().place().segmentBaseOffset();
      if (isBehind) {
        continue;
      }
      boolean resumes = from.isPresent() && from.get().place().isIn(summary);
      ScrubPoint start =
          resumes
              ? from.get()
              : new ScrubPoint(
                  new BatchPosition(summary.baseOffset(), summary.compactions(), 0),
                  summary.baseOffset());
      Optional<ScrubPoint> stopped = scrub(segment, start, maxBytes, tally);
      if (stopped.isPresent()) {
        return tally.scrubbed(stopped);
      }
    }
    return tally.scrubbed(Optional.empty());
  }

  /** The counts of a scrub. Has one owner. */
  private static final class Tally {
    private long bytes;
    private int damaged;
    private int repaired;

    Scrubbed scrubbed(Optional<ScrubPoint> next) {
      return new Scrubbed(next, bytes, damaged, repaired);
    }
  }

  private Optional<ScrubPoint> scrub(Segment segment, ScrubPoint start, long maxBytes, Tally tally)
      throws IOException {
    SegmentCheck check = new SegmentCheck(segment, judge);
    return segment.using(
        file -> {
          SegmentVerifier survey =
              check.survey(file, start.place().positionBytes(), start.offset());
          long repairedAt = -1;
          while (survey.next()) {
            tally.bytes += survey.nextPositionBytes() - survey.positionBytes();
            if (!survey.isWhole()) {
              boolean isNew = survey.positionBytes() != repairedAt;
              tally.damaged += isNew ? 1 : 0;
              note(survey.damage());
              if (isNew && repairAll(segment, survey.damage())) {
                tally.repaired++;
                repairedAt = survey.positionBytes();
                survey = check.survey(file, survey.positionBytes(), survey.offset());
              }
            } else if (tally.bytes >= maxBytes) {
              BatchPosition next =
                  new BatchPosition(
                      start.place().segmentBaseOffset(),
                      start.place().compactions(),
                      survey.nextPositionBytes());
              return Optional.of(new ScrubPoint(next, survey.nextOffset()));
            }
          }
          return Optional.empty();
        });
  }

  /** The rules that the log's batches satisfy now. */
  BatchVerifier judgeNow() {
    return judge.get();
  }

  /**
   * Reads a segment. Damage that the reading meets is repaired, if possible, and the reading is
   * repeated.
   *
   * @param mostBytes the most bytes to repair; the last batch may exceed this
   * @throws CorruptBatchException for damage that remains, or if repaired bytes are still read as
   *     damaged
   */
  <T> T reading(Segment segment, long mostBytes, SegmentRead<T> reading) throws IOException {
    Set<Long> met = new HashSet<>();
    long leftBytes = mostBytes;
    boolean wasWhole = false;
    while (true) {
      try {
        return reading.read();
      } catch (CorruptBatchException e) {
        if (!e.hasPosition() || leftBytes <= 0) {
          throw e;
        }
        Repair repair = repair(segment, e.positionBytes(), leftBytes);
        leftBytes -= repair.bytes;
        boolean again =
            switch (repair.outcome) {
              case REPAIRED -> met.add(e.positionBytes());
              case WHOLE -> !wasWhole;
              case NO_COPY -> false;
            };
        if (!again) {
          throw e;
        }
        wasWhole = repair.outcome == RepairOutcome.WHOLE;
      }
    }
  }

  /** Notes damage; each damaged range is logged once. */
  void note(DamagedRange range) {
    known.put(range.place(), range);
    if (said.add(range.place())) {
      LOG.warn(
          "damaged batch: file={} positionBytes={} lengthBytes={} startOffset={} nextOffset={}"
              + " reason={}",
          range.file(),
          range.place().positionBytes(),
          range.lengthBytes(),
          range.startOffset(),
          range.nextOffset(),
          range.fact());
    }
  }

  /** The outcome of a repair, and the number of repaired bytes. Immutable. */
  private record Repair(RepairOutcome outcome, long bytes) {}

  /** Repairs the damage between the index entry before a position and the position, inclusive. */
  private Repair repair(Segment segment, long positionBytes, long mostBytes) throws IOException {
    List<DamagedRange> damage = damageUpTo(segment, positionBytes);
    long bytes = 0;
    for (DamagedRange range : damage) {
      if (bytes < mostBytes) {
        Point whole = repair(segment, range, mostBytes - bytes);
        bytes += whole.positionBytes - range.place().positionBytes();
      }
    }
    RepairOutcome without = damage.isEmpty() ? RepairOutcome.WHOLE : RepairOutcome.NO_COPY;
    return new Repair(bytes > 0 ? RepairOutcome.REPAIRED : without, bytes);
  }

  /** Repairs a damaged range to its end; returns false if some damage remains. */
  private boolean repairAll(Segment segment, DamagedRange range) throws IOException {
    long endBytes = range.place().positionBytes() + range.lengthBytes();
    long at = range.place().positionBytes();
    while (at < endBytes) {
      DamagedRange left = null;
      for (DamagedRange each : damageUpTo(segment, at)) {
        left = each.place().positionBytes() + each.lengthBytes() > at ? each : left;
      }
      if (left == null) {
        return true;
      }
      at = left.place().positionBytes() + left.lengthBytes();
      if (!repairPieces(segment, left)) {
        return false;
      }
    }
    return true;
  }

  /** Repairs a newly found range, piece by piece. */
  private boolean repairPieces(Segment segment, DamagedRange range) throws IOException {
    DamagedRange left = range;
    while (left.lengthBytes() > 0) {
      Point whole = repair(segment, left, MOST_BYTES);
      if (whole.positionBytes == left.place().positionBytes()) {
        return false;
      }
      left = rest(segment, left, whole);
    }
    return true;
  }

  /** Returns the rest of a range that is whole up to a point. */
  private static DamagedRange rest(Segment segment, DamagedRange range, Point whole) {
    return new DamagedRange(
        range.file(),
        place(segment, whole.positionBytes),
        range.lengthBytes() - (whole.positionBytes - range.place().positionBytes()),
        whole.offset,
        range.nextOffset(),
        range.fact());
  }

  /**
   * Returns the damage up to a position, and notes it. If the position is whole, its known damage
   * is forgotten.
   */
  private List<DamagedRange> damageUpTo(Segment segment, long positionBytes) throws IOException {
    List<DamagedRange> damage = new SegmentCheck(segment, judge).damageUpTo(positionBytes);
    known.remove(place(segment, positionBytes));
    damage.forEach(this::note);
    return damage;
  }

  /** The end of the repaired part of a range. Immutable. */
  private record Point(long positionBytes, long offset) {}

  /**
   * Repairs a range once for all threads that ask at the same time; returns the end of the repaired
   * part.
   */
  private Point repair(Segment segment, DamagedRange range, long mostBytes) throws IOException {
    CompletableFuture<Point> mine = new CompletableFuture<>();
    CompletableFuture<Point> others = underWay.putIfAbsent(range.place(), mine);
    if (others != null) {
      return others.join();
    }
    Point whole = new Point(range.place().positionBytes(), range.startOffset());
    try {
      whole = copyInto(segment, range, Math.min(mostBytes, MOST_BYTES));
      return whole;
    } finally {
      underWay.remove(range.place(), mine);
      mine.complete(whole);
    }
  }

  private Point copyInto(Segment segment, DamagedRange range, long mostBytes) throws IOException {
    SegmentVerifier.SurveyBounds bounds = segment.bounds();
    long startBytes = range.place().positionBytes();
    long endBytes = startBytes + range.lengthBytes();
    long at = startBytes;
    long offset = range.startOffset();
    while (at < endBytes && at - startBytes < mostBytes) {
      long baseOffset = offset;
      long room = bounds.sizeBytes() - at;
      Optional<ByteBuffer> copy =
          copies.find(
              place(segment, at), bytes -> isRight(bytes, baseOffset, room, bounds.nextOffset()));
      if (copy.isEmpty()) {
        break;
      }
      segment.overwrite(copy.get().duplicate(), at);
      offset = RecordBatch.wrap(copy.get()).nextOffset();
      at += copy.get().remaining();
    }
    if (at > startBytes) {
      segment.forceOverwritten();
      known.remove(range.place());
      said.remove(range.place());
      LOG.info(
          "repaired: file={} positionBytes={} lengthBytes={} startOffset={} nextOffset={}",
          range.file(),
          startBytes,
          at - startBytes,
          range.startOffset(),
          offset);
    }
    Point whole = new Point(at, offset);
    if (at > startBytes && at < endBytes) {
      DamagedRange rest = rest(segment, range, whole);
      known.put(rest.place(), rest);
    }
    return whole;
  }

  private boolean isRight(ByteBuffer bytes, long baseOffset, long room, long nextOffset) {
    try {
      RecordBatch batch = judge.get().verify(bytes, baseOffset);
      return batch.sizeBytes() <= room && batch.nextOffset() <= nextOffset;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private static BatchPosition place(Segment segment, long positionBytes) {
    SegmentSummary summary = segment.summary();
    return new BatchPosition(summary.baseOffset(), summary.compactions(), positionBytes);
  }
}
