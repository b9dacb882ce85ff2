package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The outcomes of the jobs that have left one queue in one partition. Success is inferred from the
 * absence of another outcome, so that it needs no memory. Not thread-safe.
 *
 * <pre>{@code
 * without a record:   never a job │ unknown │ succeeded
 *                           startOffset   completeFrom
 * }</pre>
 *
 * <h2>Checkpoint format</h2>
 *
 * {@code long startOffset, completeFrom | recorded}
 *
 * <h2>Invariant</h2>
 *
 * An event from {@code completeFrom} on that is in the log, matches the queue's current filter, is
 * neither unfinished nor a dead letter, and has no record, was accepted. Whatever else removes a
 * job must therefore call {@link #record} or {@link #forgetBelow}.
 */
final class JobOutcomes {
  /** Enough for more than 100,000 ranges. */
  static final int MAX_BYTES = 512 * 1024;

  /** The limit of a {@linkplain QueueState#isLegacy legacy} state. */
  static final int LEGACY_MAX_BYTES = 32 * 1024;

  /** An outcome's index is its code, which checkpoints store. */
  private static final List<JobOutcome> BY_CODE =
      List.of(
          JobOutcome.SUCCEEDED,
          JobOutcome.CANCELLED,
          JobOutcome.DISCARDED,
          JobOutcome.FILTERED,
          JobOutcome.UNKNOWN);

  /** Each range has the code of its outcome in place of a delivery count. */
  private final PackedRangeSet recorded = new PackedRangeSet();

  private long startOffset;
  private long completeFrom;
  int maxBytes = LEGACY_MAX_BYTES;

  /** Every cancellation from this offset on is recorded. Meaningless in a legacy state. */
  long cancellationsFrom;

  /** Creates the outcomes of a queue that starts at an offset. */
  JobOutcomes(long startOffset) {
    this.startOffset = startOffset;
    this.completeFrom = startOffset;
  }

  /**
   * Returns the outcome at an offset that has neither an unfinished job nor a dead letter, or empty
   * if it is before the queue's start. The caller must check the log and the filter.
   */
  Optional<JobOutcome> at(long offset) {
    List<DeliveryRange> record = recorded.within(offset, offset + 1, 1);
    if (!record.isEmpty()) {
      return Optional.of(BY_CODE.get(record.getFirst().deliveries()));
    }
    return offset < startOffset
        ? Optional.empty()
        : Optional.of(offset < completeFrom ? JobOutcome.UNKNOWN : JobOutcome.SUCCEEDED);
  }

  /** Returns whether the outcome at an offset is stored, and not inferred. */
  boolean isRecorded(long offset) {
    return recorded.overlaps(offset, offset + 1);
  }

  /** Sets the outcome of disjoint ranges, which may be in any order. */
  void record(JobOutcome outcome, List<DeliveryRange> jobs) {
    remove(jobs);
    recorded.addAll(
        jobs.stream()
            .map(job -> DeliveryRange.unleased(job.first(), job.end(), BY_CODE.indexOf(outcome), 0))
            .sorted(DeliveryRange.BY_OFFSET)
            .toList());
    shrinkTo(maxBytes);
  }

  /**
   * Records a success only where it cannot be inferred: for a job from before the queue's start,
   * and for one with a history among the unknown ones, such as a resent job.
   */
  void onAccepted(DeliveryRange jobs, boolean hasHistory) {
    long end = hasHistory ? completeFrom : startOffset;
    if (jobs.first() < end) {
      record(JobOutcome.SUCCEEDED, List.of(jobs.slice(0, end)));
    }
  }

  /** Removes the records of jobs, as when they return to the queue. */
  void remove(List<DeliveryRange> jobs) {
    for (DeliveryRange job : jobs) {
      if (recorded.overlaps(job.first(), job.end())) {
        recorded.remove(job.first(), job.end());
      }
    }
  }

  /** Stops inferring success below an offset. */
  void forgetBelow(long offset) {
    completeFrom = Math.max(completeFrom, offset);
  }

  /** Notes that jobs have left without a record. The ranges must be in offset order. */
  void forget(List<DeliveryRange> jobs) {
    startOffset = Math.min(startOffset, jobs.getFirst().first());
    forgetBelow(jobs.getLast().end());
  }

  /** Forgets the lowest records until the rest fit, and returns whether it forgot any. */
  boolean shrinkTo(long limitBytes) {
    boolean isTooLarge = heapBytes() > limitBytes;
    while (heapBytes() > limitBytes) {
      List<DeliveryRange> lowest = recorded.removeLowestPage();
      forget(lowest);
      for (DeliveryRange jobs : lowest) {
        if (BY_CODE.get(jobs.deliveries()) == JobOutcome.CANCELLED) {
          cancellationsFrom = Math.max(cancellationsFrom, jobs.end());
        }
      }
    }
    return isTooLarge;
  }

  /** Makes the jobs that a reset has left behind unknown. */
  void inheritStart(JobOutcomes replaced) {
    boolean hasCancelled =
        replaced.cancellationsFrom > 0
            || replaced.recorded.within(0, startOffset, Integer.MAX_VALUE).stream()
                .anyMatch(jobs -> BY_CODE.get(jobs.deliveries()) == JobOutcome.CANCELLED);
    cancellationsFrom = hasCancelled ? startOffset : 0;
    startOffset = Math.min(startOffset, replaced.startOffset);
  }

  /** A legacy state does not know which kinds of outcome it has forgotten. */
  void onUpgrade(boolean hasCancelledAny) {
    cancellationsFrom = hasCancelledAny ? completeFrom : 0;
  }

  /** Removes the outcomes of deleted events. */
  void removeBelow(long offset) {
    recorded.remove(0, offset);
    startOffset = Math.max(startOffset, offset);
    forgetBelow(offset);
  }

  long heapBytes() {
    return recorded.heapBytes();
  }

  void writeTo(BinaryWriter out) {
    out.putLong(startOffset).putLong(completeFrom);
    recorded.writeTo(out);
  }

  void readFrom(ByteBuffer in) throws IOException {
    startOffset = in.getLong();
    completeFrom = in.getLong();
    recorded.readFrom(in);
  }
}
