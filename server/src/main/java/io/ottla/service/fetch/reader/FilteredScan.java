package io.ottla.service.fetch.reader;

import io.ottla.content.EventContent;
import io.ottla.content.Filter.Verdict;
import io.ottla.content.FilterThrottle;
import io.ottla.content.ReadFilter;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Function;

/**
 * Applies a filter to the events that are read for one response, and limits that work. Not
 * thread-safe.
 *
 * <p>The limit is reached after 16 MiB of events that do not match, after one second between {@link
 * #resume} and {@link #pause}, or when the principal's quota is exhausted. It is never reached
 * before the first evaluation, so every response makes progress.
 */
public final class FilteredScan {
  private static final long MAX_SKIPPED_BYTES = 16 * 1024 * 1024;
  private static final long MAX_SCAN_NANOS = Duration.ofSeconds(1).toNanos();

  private final FilteredScans shared;
  private final ReadFilter filter;
  private final Function<UUID, String> topicNames;
  private final QuotaTracker quota;
  private final FilterThrottle throttle = new FilterThrottle();

  private String topic = "";
  private long resumedNanos;
  private long remainingNanos = MAX_SCAN_NANOS;
  private long skippedBytes;
  private long chargedBytes;
  private long errors;
  private boolean limitReached;
  private boolean hasSkippedInPass;

  FilteredScan(
      FilteredScans shared,
      ReadFilter filter,
      Function<UUID, String> topicNames,
      QuotaTracker quota) {
    this.shared = shared;
    this.filter = filter;
    this.topicNames = topicNames;
    this.quota = quota;
  }

  /** Returns a scan with the same filter for the next response. */
  public FilteredScan next() {
    return shared.start(filter, topicNames, quota);
  }

  /** Returns whether every event matches, so that {@link #matches} need not be called. */
  public boolean selectsAll() {
    return filter.selectsAll();
  }

  /** Starts or continues scanning. Call {@link #pause} in a {@code finally} block. */
  public void resume(UUID topicId) {
    topic = topicNames.apply(topicId);
    resumedNanos = System.nanoTime();
  }

  /** Evaluates the filter. May block until a processor is available. */
  public boolean matches(StoredRecord record) {
    var event = new EventContent(topic, record);
    throttle.beforeEvaluating(event);
    Verdict verdict = filter.evaluate(event);
    shared.record(verdict);
    if (verdict == Verdict.ERROR) {
      errors++;
    }
    if (verdict != Verdict.MATCH) {
      skippedBytes += event.sizeBytes();
      hasSkippedInPass = true;
    }
    limitReached |=
        skippedBytes >= MAX_SKIPPED_BYTES || System.nanoTime() - resumedNanos >= remainingNanos;
    return verdict == Verdict.MATCH;
  }

  /** Lets other scans use the processor. Must be called before blocking. */
  void beforeBlocking() {
    throttle.release();
  }

  /** Stops the clock, and charges the quota. */
  public void pause() {
    throttle.release();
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
