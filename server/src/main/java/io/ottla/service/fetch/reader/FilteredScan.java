package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.Candidates;
import io.ottla.cluster.api.KeyIndex;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.content.schema.ConversionLimits;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.index.IndexQuery;
import io.ottla.storage.index.IndexQuery.Field;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies a filter to the events that are read for one response, and limits that work. Not
 * thread-safe.
 *
 * <p>The limit is reached after 16 MiB of events that do not match, after {@link
 * FilteredScans#timeLimit} between {@link #resume} and {@link #pause}, or when the principal's
 * quota is exhausted. It is never reached before the read has advanced, so every response makes
 * progress.
 */
public final class FilteredScan {
  private static final long MAX_SKIPPED_BYTES = 16 * 1024 * 1024;

  /** A scan that has skipped less may end soon, so that looking ahead would be wasted. */
  private static final long MIN_SKIPPED_BYTES_TO_LOOK_AHEAD = 64 * 1024;

  private final FilteredScans shared;
  private final ReadFilter filter;
  private final KeyIndex index;
  private final Optional<IndexQuery> keys;
  private final boolean usesKey;
  private final boolean usesValue;
  private final Function<UUID, String> topicNames;
  private final Semaphore endUserPermit;
  private final QuotaTracker quota;
  private final FilterThrottle throttle = new FilterThrottle();

  private String topic = "";
  private long resumedNanos;
  private long remainingNanos;
  private long skippedBytes;
  private long chargedBytes;
  private long errors;
  private boolean limitReached;
  private boolean hasSkippedInPass;

  FilteredScan(
      FilteredScans shared,
      ReadFilter filter,
      KeyIndex index,
      Function<UUID, String> topicNames,
      Semaphore endUserPermit,
      QuotaTracker quota) {
    this.shared = shared;
    this.filter = filter;
    this.index = index;
    this.keys = keysOf(filter);
    this.usesKey = filter.usesKey();
    this.usesValue = filter.usesValue();
    this.topicNames = topicNames;
    this.endUserPermit = endUserPermit;
    this.quota = quota;
    this.remainingNanos = shared.timeLimit().toNanos();
  }

  /** Returns a scan with the same filter for the next response. */
  public FilteredScan next() {
    return new FilteredScan(shared, filter, index, topicNames, endUserPermit, quota);
  }

  /**
   * With a grant, only the grant's keys narrow a read. The time that it takes would otherwise
   * reveal which keys the events of others have.
   */
  private static Optional<IndexQuery> keysOf(ReadFilter filter) {
    if (filter.granted().isEmpty() && filter.key().isPresent()) {
      return Optional.of(
          new IndexQuery(Field.KEY, Set.of(filter.key().get()), filter.keyText().isPresent()));
    }
    return filter
        .requiredEqualities()
        .keys()
        .filter(texts -> texts.size() <= IndexQuery.MAX_VALUES)
        .map(texts ->
            texts.stream()
                .map(text -> ByteBuffer.wrap(text.getBytes(UTF_8)))
                .collect(Collectors.toSet()))
        .map(values -> new IndexQuery(Field.KEY, values, /* includesFramed= */ true));
  }

  /** Returns the keys that a matching event can have, or empty if the filter does not fix them. */
  Optional<IndexQuery> keys() {
    return keys;
  }

  /** Returns the offsets of a partition that may match, or empty if the filter fixes no keys. */
  public Optional<Candidates> candidates(PartitionId partition) {
    return keys.map(query -> new Candidates(index, partition, query));
  }

  /** Like {@link #candidates(PartitionId)}, for a caller that also requires a stored key. */
  public Optional<Candidates> candidates(PartitionId partition, ByteBuffer key) {
    return keysOf(filter.withKey(Optional.of(key)))
        .map(query -> new Candidates(index, partition, query));
  }

  /** Returns whether every event matches, so that {@link #selects} need not be called. */
  public boolean selectsAll() {
    return filter.selectsAll();
  }

  /**
   * Starts or continues scanning. Blocks while another scan of the same end user runs. Call {@link
   * #pause} in a {@code finally} block.
   */
  public void resume(UUID topicId) {
    topic = topicNames.apply(topicId);
    endUserPermit.acquireUninterruptibly();
    resumedNanos = System.nanoTime();
  }

  boolean usesValue() {
    return usesValue;
  }

  /** Returns the throttle, which a decoder that is used during the scan must share. */
  public FilterThrottle throttle() {
    return throttle;
  }

  /** Evaluates the filter, for which it decodes the record as needed. May block. */
  public boolean selects(StoredRecord stored, ValueDecoder decoder) throws LeaderCallException {
    beforeEvaluating(stored);
    return decoder.decodeForFilter(stored, usesKey, usesValue, this::matches);
  }

  /**
   * Lets idle processors help with the records from an index on. May block for the scan's own.
   *
   * @return null if that is not worthwhile, or if the records may belong to other end users
   */
  public @Nullable Lookahead lookAhead(List<StoredRecord> records, int from) {
    Filter requested = filter.requested().orElse(null);
    if (requested == null
        || filter.granted().isPresent()
        || skippedBytes < MIN_SKIPPED_BYTES_TO_LOOK_AHEAD
        || records.size() - from < 2 * Lookahead.RECORDS_PER_HELPER) {
      return null;
    }
    beforeEvaluating(records.get(from));
    String topicName = topic;
    var lookahead =
        new Lookahead(records, from, record -> cannotMatch(requested, topicName, record));
    lookahead.start(FilterThrottle::tryAcquireFree, FilterThrottle.TIME_SLICE);
    return lookahead;
  }

  /** Judges only records that need neither a schema nor a reservation of memory. */
  private static boolean cannotMatch(Filter requested, String topic, StoredRecord record) {
    return !ValueDecoder.hasFramedPart(record)
        && RecordCollector.sizeBytes(record) <= ConversionLimits.SMALL_RESULT_BYTES
        && requested.evaluate(new EventContent(topic, record)) == Verdict.NO_MATCH;
  }

  /** Counts a record as evaluated and returns true, if the lookahead has ruled it out. */
  public boolean trySkip(@Nullable Lookahead lookahead, int index, StoredRecord record) {
    if (lookahead == null || !lookahead.hasRuledOut(index)) {
      return false;
    }
    shared.record(Verdict.NO_MATCH);
    onSkipped(new EventContent(topic, record).sizeBytes());
    return true;
  }

  /** Blocks until a processor is available. */
  void beforeEvaluating(StoredRecord stored) {
    throttle.beforeEvaluating(RecordCollector.sizeBytes(stored));
  }

  /** Evaluates the filter on a decoded record. Never blocks. */
  boolean matches(StoredRecord record) {
    var event = new EventContent(topic, record);
    Verdict verdict = evaluate(record, event);
    shared.record(verdict);
    onSkipped(verdict == Verdict.MATCH ? 0 : event.sizeBytes());
    return verdict == Verdict.MATCH;
  }

  /** Counts bytes that were read and do not match, and checks the limits. */
  public void onSkipped(long bytes) {
    skippedBytes += bytes;
    hasSkippedInPass |= bytes > 0;
    limitReached |=
        skippedBytes >= MAX_SKIPPED_BYTES || System.nanoTime() - resumedNanos >= remainingNanos;
  }

  /** The errors of a grant's filter concern foreign events, so only the metric counts them. */
  private Verdict evaluate(StoredRecord record, EventContent event) {
    Verdict granted = filter.evaluateGranted(event);
    if (granted == Verdict.MATCH
        && !(filter.matchesTime(record.timestampMs()) && filter.matchesKey(record))) {
      return Verdict.NO_MATCH;
    }
    if (granted != Verdict.MATCH || filter.requested().isEmpty()) {
      return granted;
    }
    Verdict requested = filter.requested().get().evaluate(event);
    if (requested == Verdict.ERROR) {
      errors++;
    }
    return requested;
  }

  /** Stops the clock, and charges the quota. */
  public void pause() {
    throttle.release();
    endUserPermit.release();
    remainingNanos -= System.nanoTime() - resumedNanos;
    limitReached |= !quota.recordSent(skippedBytes - chargedBytes).isZero();
    chargedBytes = skippedBytes;
  }

  /**
   * Called when the reader has reached the end of its partitions without a match. Blocks briefly if
   * many readers are doing the same.
   */
  public void onEmptyPass() {
    if (hasSkippedInPass) {
      hasSkippedInPass = false;
      shared.delayEmptyPass();
    }
  }

  /** Returns whether the response must be sent now, even if it is empty. */
  public boolean isLimitReached() {
    return limitReached;
  }

  public ScanSummary summary() {
    return new ScanSummary(errors, limitReached);
  }
}
