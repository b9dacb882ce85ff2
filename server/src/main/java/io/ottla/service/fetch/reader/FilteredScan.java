package io.ottla.service.fetch.reader;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.storage.record.StoredRecord;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Applies a filter to the events that are read for one response, and limits that work. Not
 * thread-safe.
 *
 * <p>The limit is reached after 16 MiB of events that do not match, after {@link
 * FilteredScans#timeLimit} between {@link #resume} and {@link #pause}, or when the principal's
 * quota is exhausted. It is never reached before the first evaluation, so every response makes
 * progress.
 */
public final class FilteredScan {
  private static final long MAX_SKIPPED_BYTES = 16 * 1024 * 1024;

  private final FilteredScans shared;
  private final ReadFilter filter;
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
      Function<UUID, String> topicNames,
      Semaphore endUserPermit,
      QuotaTracker quota) {
    this.shared = shared;
    this.filter = filter;
    this.usesKey = filter.usesKey();
    this.usesValue = filter.usesValue();
    this.topicNames = topicNames;
    this.endUserPermit = endUserPermit;
    this.quota = quota;
    this.remainingNanos = shared.timeLimit().toNanos();
  }

  /** Returns a scan with the same filter for the next response. */
  public FilteredScan next() {
    return new FilteredScan(shared, filter, topicNames, endUserPermit, quota);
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

  /** Blocks until a processor is available. */
  void beforeEvaluating(StoredRecord stored) {
    throttle.beforeEvaluating(RecordCollector.sizeBytes(stored));
  }

  /** Evaluates the filter on a decoded record. Never blocks. */
  boolean matches(StoredRecord record) {
    var event = new EventContent(topic, record);
    Verdict verdict = evaluate(event);
    shared.record(verdict);
    if (verdict != Verdict.MATCH) {
      skippedBytes += event.sizeBytes();
      hasSkippedInPass = true;
    }
    limitReached |=
        skippedBytes >= MAX_SKIPPED_BYTES || System.nanoTime() - resumedNanos >= remainingNanos;
    return verdict == Verdict.MATCH;
  }

  /** The errors of a grant's filter concern foreign events, so only the metric counts them. */
  private Verdict evaluate(EventContent event) {
    Verdict granted = filter.evaluateGranted(event);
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
