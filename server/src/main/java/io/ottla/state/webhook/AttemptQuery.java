package io.ottla.state.webhook;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Selects logged attempts. An empty condition matches all of them. Immutable.
 *
 * @param after the last attempt of the previous page; empty for the first page
 * @param limit the maximum number of attempts to return
 */
public record AttemptQuery(
    Optional<Boolean> succeeded,
    OptionalLong offset,
    Optional<String> eventId,
    Optional<AttemptPosition> after,
    int limit) {
  /** Counts all attempts, and returns the latest one. */
  public static final AttemptQuery LATEST =
      new AttemptQuery(
          Optional.empty(), OptionalLong.empty(), Optional.empty(), Optional.empty(), 1);

  /** An attempt, with the partition of its event. */
  public record AttemptMatch(UUID topicId, int partition, LoggedAttempt attempt) {
    /** Returns the attempt's place in the order of the results. */
    public AttemptPosition position() {
      return new AttemptPosition(attempt.endedAtNanos(), topicId, partition, attempt.offset());
    }
  }

  /**
   * A place in the order of the results. Attempts for different events can end at the same time.
   */
  public record AttemptPosition(long endedAtNanos, UUID topicId, int partition, long offset) {
    private static final Comparator<AttemptPosition> NEWEST_FIRST =
        Comparator.comparingLong(AttemptPosition::endedAtNanos)
            .reversed()
            .thenComparing(AttemptPosition::topicId)
            .thenComparingInt(AttemptPosition::partition)
            .thenComparingLong(AttemptPosition::offset);

    /** Parses a {@link #key}, or returns empty if it is invalid. */
    public static Optional<AttemptPosition> parse(String key) {
      String[] parts = key.split("/", -1);
      try {
        return parts.length == 4
            ? Optional.of(
                new AttemptPosition(
                    Long.parseLong(parts[0]),
                    UUID.fromString(parts[1]),
                    Integer.parseInt(parts[2]),
                    Long.parseLong(parts[3])))
            : Optional.empty();
      } catch (IllegalArgumentException e) {
        return Optional.empty();
      }
    }

    /** Returns this position as the key of a page. */
    public String key() {
      return endedAtNanos + "/" + topicId + "/" + partition + "/" + offset;
    }
  }

  /**
   * The result of a query.
   *
   * @param newest the newest matches, newest first
   * @param total the number of matches, including those beyond the limit
   * @param succeeded how many of that total succeeded
   */
  public record AttemptPage(List<AttemptMatch> newest, long total, long succeeded) {
    public static final AttemptPage EMPTY = new AttemptPage(List.of(), 0, 0);
  }

  /** Combines the results for two disjoint sets of partitions. */
  public AttemptPage merge(AttemptPage first, AttemptPage second) {
    return new AttemptPage(
        Stream.concat(first.newest().stream(), second.newest().stream())
            .sorted(Comparator.comparing(AttemptMatch::position, AttemptPosition.NEWEST_FIRST))
            .limit(limit)
            .toList(),
        first.total() + second.total(),
        first.succeeded() + second.succeeded());
  }

  /** Returns a page that also covers the given log. */
  AttemptPage include(AttemptPage page, AttemptLog log) {
    List<AttemptMatch> matches =
        log.attempts().stream()
            .filter(this::matches)
            .map(attempt -> new AttemptMatch(log.key().topicId(), log.key().partition(), attempt))
            .filter(this::isAfterPreviousPage)
            .toList();
    long successes = matches.stream().filter(match -> match.attempt().succeeded()).count();
    return merge(page, new AttemptPage(matches, matches.size(), successes));
  }

  private boolean isAfterPreviousPage(AttemptMatch match) {
    return after.isEmpty()
        || AttemptPosition.NEWEST_FIRST.compare(match.position(), after.get()) > 0;
  }

  private boolean matches(LoggedAttempt attempt) {
    return (succeeded.isEmpty() || succeeded.get() == attempt.succeeded())
        && (offset.isEmpty() || offset.getAsLong() == attempt.offset())
        && (eventId.isEmpty() || eventId.get().equals(attempt.eventId()));
  }
}
