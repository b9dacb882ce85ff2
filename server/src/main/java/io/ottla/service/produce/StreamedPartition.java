package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceProgress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a streaming upload for one partition: its pending events and its progress. Progress
 * is a {@link Mark}, which consists of a line number and a running checksum. Not thread-safe.
 *
 * <p>Invariant: according to the results received so far, the partition contains all its events
 * from this upload up to {@link #mark}. The events in {@link #pending} come after that mark.
 */
final class StreamedPartition {
  private final int number;
  private final EventChecksum checksum = new EventChecksum();
  private final ArrayList<NumberedEvent> pending = new ArrayList<>();
  private Mark mark = Mark.START;
  private Mark pendingEndMark = Mark.START;
  private CommittedRange committedRange = CommittedRange.EMPTY;

  /**
   * The committed range as of this stream's last append. It excludes progress adopted from an
   * earlier attempt since then.
   */
  private CommittedRange verifiedRange = committedRange;

  /**
   * The progress of an earlier attempt as last reported by the partition, or null if none was
   * reported.
   */
  private @Nullable SequenceProgress reportedProgress;

  StreamedPartition(int number) {
    this.number = number;
  }

  int number() {
    return number;
  }

  void add(NumberedEvent event) {
    pending.add(event);
  }

  boolean hasPending() {
    return !pending.isEmpty();
  }

  List<Event> pendingEvents() {
    List<Event> events = new ArrayList<>(pending.size());
    for (int i = 0; i < pending.size(); i++) {
      events.add(pending.get(i).event());
    }
    return events;
  }

  /** Returns the mark up to which the partition contains this upload's events. */
  Mark mark() {
    return mark;
  }

  /** Computes the mark after all pending events, and saves it for {@link #onAppended}. */
  Mark computeEndMark() {
    Mark endMark = mark;
    for (NumberedEvent event : pending) {
      endMark = checksum.advance(endMark, event.line(), event.event());
    }
    pendingEndMark = endMark;
    return endMark;
  }

  /** Returns the offset range and count of the committed events. */
  CommittedRange committedRange() {
    return committedRange;
  }

  /** Records that all pending events were appended contiguously, starting at {@code baseOffset}. */
  void onAppended(long baseOffset) {
    long first = committedRange.count() == 0 ? baseOffset : committedRange.first();
    int count = pending.size();
    committedRange =
        new CommittedRange(first, baseOffset + count - 1, committedRange.count() + count);
    verifiedRange = committedRange;
    mark = pendingEndMark;
    pending.clear();
  }

  /**
   * Records an event that was committed through id deduplication, which bypasses the pending list.
   */
  void recordCommitted(long offset) {
    committedRange = committedRange.including(offset);
  }

  /**
   * Adopts the progress that an earlier attempt with the same sequence made in the partition.
   *
   * @return false if that progress is not ahead of this stream, so that its events cannot belong to
   *     this upload
   */
  boolean adoptProgress(SequenceProgress progress) {
    if (progress.mark().line() <= mark.line()) {
      return false;
    }
    reportedProgress = progress;
    committedRange =
        new CommittedRange(progress.firstOffset(), progress.lastOffset(), progress.count());
    return true;
  }

  /**
   * Removes the adopted progress from the committed range, after it turned out to belong to a
   * different body.
   */
  void discardUnverifiedRange() {
    committedRange = verifiedRange;
  }

  /**
   * Drops the pending events that the partition already contains.
   *
   * @return false if the line numbers or checksum show that the partition contains different events
   */
  boolean skipDuplicates() {
    if (reportedProgress == null) {
      return true;
    }
    Mark reportedMark = reportedProgress.mark();
    int skipped = 0;
    while (!isCaughtUp() && skipped < pending.size()) {
      NumberedEvent next = pending.get(skipped++);
      if (next.line() > reportedMark.line()) {
        return false;
      }
      mark = checksum.advance(mark, next.line(), next.event());
    }
    pending.subList(0, skipped).clear();
    return mark.line() != reportedMark.line() || mark.equals(reportedMark);
  }

  /** Returns whether this stream has reached the progress reported by the partition. */
  boolean isCaughtUp() {
    return reportedProgress == null || mark.line() >= reportedProgress.mark().line();
  }
}
