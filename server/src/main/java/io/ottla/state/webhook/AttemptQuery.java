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
 * @param beforeNanos the exclusive upper bound on {@link LoggedAttempt#endedAtNanos}
 * @param limit the maximum number of attempts to return, at most {@value #MAX_LIMIT}
 */
public record AttemptQuery(
    Optional<Boolean> succeeded,
    OptionalLong offset,
    Optional<String> eventId,
    long beforeNanos,
    int limit) {
  public static final int MAX_LIMIT = 1000;

  /** Counts all attempts, and returns the latest one. */
  public static final AttemptQuery LATEST =
      new AttemptQuery(Optional.empty(), OptionalLong.empty(), Optional.empty(), Long.MAX_VALUE, 1);

  /** An attempt, with the partition of its event. */
  public record AttemptMatch(UUID topicId, int partition, LoggedAttempt attempt) {}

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
            .sorted(Comparator.comparingLong(match -> -match.attempt().endedAtNanos()))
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
            .toList();
    long successes = matches.stream().filter(match -> match.attempt().succeeded()).count();
    return merge(page, new AttemptPage(matches, matches.size(), successes));
  }

  private boolean matches(LoggedAttempt attempt) {
    return attempt.endedAtNanos() < beforeNanos
        && (succeeded.isEmpty() || succeeded.get() == attempt.succeeded())
        && (offset.isEmpty() || offset.getAsLong() == attempt.offset())
        && (eventId.isEmpty() || eventId.get().equals(attempt.eventId()));
  }
}
