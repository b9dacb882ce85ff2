package io.ottla.service.produce;

import io.ottla.cluster.append.Event;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceProgress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One partition's part of a stream: its uncommitted events and its progress. One owner at a time.
 *
 * <h2>Always true</h2>
 *
 * As far as this stream knows, the partition has all of the stream's events for it up to {@code
 * mark}. The events in {@code waiting} come after that mark.
 */
final class StreamedPartition {
  private final int number;
  private final EventChecksum checksum = new EventChecksum();
  private final ArrayList<NumberedEvent> waiting = new ArrayList<>();
  private Mark mark = Mark.START;
  private Mark markBehindAll = Mark.START;
  private CommittedRange extent = CommittedRange.NONE;

  /** The extent without the events that the partition had before this stream sent them. */
  private CommittedRange ownExtent = extent;

  /** The progress that the partition last reported; null before. */
  private @Nullable SequenceProgress known;

  StreamedPartition(int number) {
    this.number = number;
  }

  int number() {
    return number;
  }

  void add(NumberedEvent event) {
    waiting.add(event);
  }

  boolean hasMore() {
    return !waiting.isEmpty();
  }

  /** Returns the waiting events. */
  List<Event> events() {
    List<Event> events = new ArrayList<>(waiting.size());
    for (int i = 0; i < waiting.size(); i++) {
      events.add(waiting.get(i).event());
    }
    return events;
  }

  /** Returns the mark up to which the partition has the stream's events. */
  Mark mark() {
    return mark;
  }

  /** Computes the mark that the partition reaches once all waiting events are appended. */
  Mark markBehindAll() {
    Mark behind = mark;
    for (NumberedEvent event : waiting) {
      behind = checksum.after(behind, event.line(), event.event());
    }
    markBehindAll = behind;
    return behind;
  }

  /** Returns the extent of the committed events. */
  CommittedRange extent() {
    return extent;
  }

  /** Notes that all waiting events were appended from {@code baseOffset} on, without gaps. */
  void appended(long baseOffset) {
    long first = extent.count() == 0 ? baseOffset : extent.first();
    int count = waiting.size();
    extent = new CommittedRange(first, baseOffset + count - 1, extent.count() + count);
    ownExtent = extent;
    mark = markBehindAll;
    waiting.clear();
  }

  /** Notes an event that was delivered with ids, and has never waited here. */
  void committed(long offset) {
    extent = extent.plus(offset);
  }

  /**
   * Notes that the partition has more events of the sequence than this stream knew.
   *
   * @return false if those events cannot be a part of this stream
   */
  boolean learn(SequenceProgress progress) {
    if (progress.mark().line() <= mark.line()) {
      return false;
    }
    known = progress;
    extent = new CommittedRange(progress.firstOffset(), progress.lastOffset(), progress.count());
    return true;
  }

  /**
   * Notes that the events which the partition has under the sequence are not this stream's. Then
   * they are no part of its extent.
   */
  void disown() {
    extent = ownExtent;
  }

  /**
   * Drops the waiting events that the partition already has.
   *
   * @return false if the partition has other events instead
   */
  boolean passOver() {
    if (known == null) {
      return true;
    }
    Mark reached = known.mark();
    int passed = 0;
    while (!isLevel() && passed < waiting.size()) {
      NumberedEvent next = waiting.get(passed++);
      if (next.line() > reached.line()) {
        return false;
      }
      mark = checksum.after(mark, next.line(), next.event());
    }
    waiting.subList(0, passed).clear();
    return mark.line() != reached.line() || mark.equals(reached);
  }

  /** Returns whether the stream has come as far as the partition. */
  boolean isLevel() {
    return known == null || mark.line() >= known.mark().line();
  }
}
