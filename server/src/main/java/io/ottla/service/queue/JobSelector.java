package io.ottla.service.queue;

import io.ottla.content.filter.Filter;
import io.ottla.state.queue.ErrorGroup;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Selects jobs in the partitions of a {@link ServedQueue}, for every operation that lists or
 * changes them. Immutable.
 */
public sealed interface JobSelector {
  /** Names a few jobs. {@link Jobs} handles them in one request, and fails if they are missing. */
  sealed interface Named extends JobSelector {}

  /** Selects the unfinished, dead and recently cancelled jobs that were published with an id. */
  record ById(String id) implements Named {}

  /** Selects the jobs at some offsets of each partition, in any state. */
  record ByPosition(Map<QueueKey, NavigableSet<Long>> offsets) implements Named {
    /** Selects the jobs at these positions. */
    public static ByPosition of(List<Jobs.Position> jobs) {
      return new ByPosition(
          jobs.stream()
              .collect(
                  Collectors.groupingBy(
                      job -> job.partition().key(),
                      Collectors.mapping(
                          Jobs.Position::offset,
                          Collectors.<Long, NavigableSet<Long>>toCollection(TreeSet::new)))));
    }

    NavigableSet<Long> offsetsIn(QueuePartition partition) {
      return offsets.getOrDefault(partition.key(), new TreeSet<>());
    }

    /** Returns the selected positions in the order of the queue's partitions. */
    List<Jobs.Position> in(ServedQueue queue) {
      List<Jobs.Position> positions = new ArrayList<>();
      for (QueuePartition partition : queue.partitions()) {
        offsetsIn(partition).forEach(offset -> positions.add(new Jobs.Position(partition, offset)));
      }
      return positions;
    }

    int size() {
      return offsets.values().stream().mapToInt(NavigableSet::size).sum();
    }
  }

  /**
   * Selects the unfinished jobs and dead letters that meet all present conditions. There may be
   * millions, so {@link MatchingJobs} handles them in pages.
   *
   * @param state a {@linkplain JobState#isTracked tracked} state
   * @param key selects the events that a read by this key finds; must not be modified
   * @param filter must match the event. One that fails on an event does not select it
   * @param error non-empty text that the job's {@linkplain Job#lastError last error} contains, with
   *     or without {@linkplain ErrorGroup#mask masking}
   */
  record Matching(
      Optional<JobState> state,
      Optional<ByteBuffer> key,
      Optional<Filter> filter,
      Optional<String> error)
      implements JobSelector {
    public static final Matching ALL =
        new Matching(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /** Returns these conditions for the jobs in one state. */
    public Matching in(JobState newState) {
      return new Matching(Optional.of(newState), key, filter, error);
    }

    boolean matchesError(String lastError) {
      return error.isEmpty()
          || contains(lastError, error.get())
          || contains(ErrorGroup.mask(lastError), error.get());
    }

    /** A match cannot split a number, so that "exit code 1" does not select exit code 137. */
    private static boolean contains(String text, String part) {
      for (int start = text.indexOf(part); start >= 0; start = text.indexOf(part, start + 1)) {
        if (!isWithinNumber(text, start) && !isWithinNumber(text, start + part.length())) {
          return true;
        }
      }
      return false;
    }

    private static boolean isWithinNumber(String text, int index) {
      return index > 0
          && index < text.length()
          && Character.isDigit(text.charAt(index - 1))
          && Character.isDigit(text.charAt(index));
    }

    /** Returns whether a condition depends on the event, and not only on the queue's state. */
    public boolean readsEvents() {
      return key.isPresent() || filter.isPresent();
    }

    /** Describes the conditions for the audit log, without values that could quote an event. */
    String describe() {
      String conditions =
          state.map(value -> " state=" + value.publicName()).orElse("")
              + (key.isPresent() ? " key" : "")
              + (filter.isPresent() ? " filter" : "")
              + (error.isPresent() ? " error" : "");
      return conditions.isEmpty() ? "all" : conditions.strip();
    }
  }
}
