package io.ottla.state.datagroup;

import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdHash;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.producer.IdWindow.JobLoss;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * What the records in a partition's id log mean. Stateless.
 *
 * <pre>{@code
 *          hash     hashExtension        checksum      timestampMs   offset
 * id       IdHash   IdHash               Fingerprint   Fingerprint   that of the event, with a JobLoss
 * loss     bucket   RESERVED_EXTENSION   0             end offset    first offset, with the JobLoss
 * }</pre>
 *
 * <p>A record never changes. When jobs leave a queue, a <i>loss</i> with their range of offsets
 * follows their ids. To be found by hash, it is stored under the one or two <i>buckets</i> that it
 * touches, of the smallest size 64^n that is at least its length.
 */
public final class StoredIds {
  private static final int BITS_PER_LEVEL = 6;
  private static final int LEVELS = 11;
  private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

  /**
   * The result of a lookup.
   *
   * @param originals the newest entry of each known id, by its index among the events
   * @param recordCount see {@link IdLog.Found}
   */
  record Lookup(Map<Integer, IdEntry> originals, long recordCount) {}

  private StoredIds() {}

  static IdRecord ofId(IdEntry id, int hashExtension) {
    return new IdRecord(
        id.idHash(),
        hashExtension,
        id.appendTimeMs(),
        id.checksum(),
        id.timestampMs(),
        id.jobLoss().packWith(id.offset()));
  }

  /** Returns the records for ids from the heap. */
  public static List<IdRecord> ofIds(List<IdEntry> ids) {
    return ids.stream().map(id -> ofId(id, IdHash.NO_EXTENSION)).toList();
  }

  /** Returns the records for a loss of the jobs at {@code [first, end)}, which is not empty. */
  static List<IdRecord> ofLoss(long first, long end, JobLoss loss, long nowMs) {
    int level =
        Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(end - first - 1), BITS_PER_LEVEL);
    return LongStream.of(bucketOf(first, level), bucketOf(end - 1, level))
        .distinct()
        .mapToObj(bucket ->
            new IdRecord(bucket, IdHash.RESERVED_EXTENSION, nowMs, 0, end, loss.packWith(first)))
        .toList();
  }

  private static long bucketOf(long offset, int level) {
    long mixed = ((offset >>> (level * BITS_PER_LEVEL)) * LEVELS + level + 1) * GOLDEN_RATIO;
    return (mixed ^ (mixed >>> Integer.SIZE)) * GOLDEN_RATIO;
  }

  private static boolean isLoss(IdRecord record) {
    return record.hashExtension() == IdHash.RESERVED_EXTENSION;
  }

  /** Returns what a record says about the offsets below an end offset, if anything. */
  public static Optional<IdRecord> below(IdRecord record, long endOffset) {
    if (JobLoss.offsetOf(record.offset()) >= endOffset) {
      return Optional.empty();
    }
    return Optional.of(
        isLoss(record) && record.timestampMs() > endOffset
            ? new IdRecord(
                record.hash(),
                record.hashExtension(),
                record.timeMs(),
                0,
                endOffset,
                record.offset())
            : record);
  }

  /** Looks up the ids of some events. Blocks for the disk; see {@link IdLog#find}. */
  static Lookup find(IdLogs.OpenLog log, List<Fingerprint> events, long nowMs) throws IOException {
    long[] hashes =
        events.stream()
            .mapToLong(Fingerprint::idHash)
            .filter(hash -> hash != Fingerprint.NO_ID)
            .toArray();
    IdLog.Found found = log.ids().find(hashes, nowMs);
    Map<Long, List<IdRecord>> byHash = new HashMap<>();
    for (IdRecord record : found.records()) {
      if (!isLoss(record) && record.timeMs() + windowMs(log, record) >= nowMs) {
        byHash.computeIfAbsent(record.hash(), _ -> new ArrayList<>(1)).add(record);
      }
    }

    Map<Integer, IdEntry> originals = new HashMap<>();
    for (int i = 0; i < events.size() && !byHash.isEmpty(); i++) {
      Fingerprint event = events.get(i);
      for (IdRecord record : byHash.getOrDefault(event.idHash(), List.of())) {
        if (IdHash.mayMatch(record.hashExtension(), event.hashExtension())) {
          originals.merge(i, toEntry(record), (older, newer) -> replace(older, newer, event));
        }
      }
    }
    if (!originals.isEmpty()) {
      addLosses(log.ids(), originals, nowMs);
    }
    return new Lookup(originals, found.recordCount());
  }

  /**
   * An id of feature level 1 keeps its day. When the level is raised, the id can reach the log
   * before the partition has the longer window.
   */
  private static long windowMs(IdLogs.OpenLog log, IdRecord id) {
    return id.hashExtension() == IdHash.NO_EXTENSION
        ? Math.max(log.windowMs(), IdWindow.MAX_AGE_MS)
        : log.windowMs();
  }

  private static IdEntry toEntry(IdRecord id) {
    return new IdEntry(
        id.hash(),
        id.checksum(),
        id.timestampMs(),
        JobLoss.offsetOf(id.offset()),
        id.timeMs(),
        JobLoss.of(id.offset()));
  }

  /**
   * Returns the newer of an id's entries. The late retry of an event that has been replaced must
   * not replace a cancelled job either, so for that it keeps the timestamp that identifies it.
   */
  private static IdEntry replace(IdEntry older, IdEntry newer, Fingerprint event) {
    return new IdEntry(
        newer.idHash(),
        newer.checksum(),
        event.isRetryOf(older) ? older.timestampMs() : newer.timestampMs(),
        newer.offset(),
        newer.appendTimeMs(),
        newer.jobLoss());
  }

  private static void addLosses(IdLog log, Map<Integer, IdEntry> originals, long nowMs)
      throws IOException {
    NavigableMap<Long, JobLoss> losses = new TreeMap<>();
    originals.values().forEach(id -> losses.put(id.offset(), id.jobLoss()));
    long[] buckets =
        IntStream.range(0, LEVELS)
            .boxed()
            .flatMapToLong(
                level -> losses.keySet().stream().mapToLong(at -> bucketOf(at, level)).distinct())
            .toArray();
    for (IdRecord record : log.find(buckets, nowMs).records()) {
      if (isLoss(record)) {
        losses
            .subMap(JobLoss.offsetOf(record.offset()), record.timestampMs())
            .replaceAll((_, before) -> before.followedBy(JobLoss.of(record.offset())));
      }
    }
    originals.replaceAll((_, id) -> id.withJobLoss(losses.getOrDefault(id.offset(), id.jobLoss())));
  }
}
