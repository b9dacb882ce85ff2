package io.ottla.state.queue;

import io.ottla.state.queue.JobHistory.Entry;
import java.util.List;
import java.util.stream.Stream;

/**
 * The jobs of one queue in a range of a partition's offsets. Immutable.
 *
 * @param jobs at most {@link #MAX_RANGES} ranges, in offset order
 * @param history the entries for the page's offsets, oldest first
 * @param nextOffset the exclusive end of the page, which is at most the last stable offset
 * @param hasMore whether the page ended early, because of its size
 */
public record JobPage(List<JobRange> jobs, List<Entry> history, long nextOffset, boolean hasMore) {
  public static final int MAX_RANGES = 1000;

  /** Consecutive jobs in the same state. */
  public record JobRange(JobState state, DeliveryRange range) {}

  /** Returns the entries of one job, oldest first. */
  public List<Entry> historyOf(long offset) {
    return history.stream().filter(entry -> entry.covers(offset)).toList();
  }

  /** Returns the entries of any job in a range, oldest first. */
  public List<Entry> historyOf(DeliveryRange range) {
    return history.stream()
        .filter(entry -> entry.first() < range.end() && range.first() < entry.end())
        .toList();
  }

  /** Returns the ranges of the jobs and of the cancellations in the history, by first offset. */
  public List<DeliveryRange> trackedOrCancelled() {
    Stream<DeliveryRange> cancelled =
        history.stream()
            .filter(entry -> entry.type() == JobHistory.Type.CANCELLED)
            .map(entry -> DeliveryRange.unleased(entry.first(), entry.end(), 0, 0));
    return Stream.concat(jobs.stream().map(JobRange::range), cancelled)
        .sorted(DeliveryRange.BY_OFFSET)
        .toList();
  }
}
