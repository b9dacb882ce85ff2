package io.ottla.peer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * How long another node has taken for its slow answers of the last twenty seconds. Only answers
 * count: a node that says nothing may be gone, and nobody should wait longer for that. Thread-safe;
 * a quick answer takes no lock.
 */
public final class Slowness {
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final long COUNTS_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** The slow answers, the slowest first. Replaced under the monitor. */
  private volatile List<Answer> answers = List.of();

  private record Answer(long tookNanos, long atNanos) {
    boolean counts(long nowNanos) {
      return nowNanos - atNanos < COUNTS_NANOS;
    }
  }

  /** Notes an answer to what was begun at the first of these times, by {@link System#nanoTime}. */
  public void answered(long begunNanos, long nowNanos) {
    if (nowNanos - begunNanos >= SLOW_NANOS) {
      synchronized (this) {
        List<Answer> next = new ArrayList<>(answers);
        next.removeIf(answer -> !answer.counts(nowNanos));
        next.add(new Answer(nowNanos - begunNanos, nowNanos));
        next.sort(Comparator.comparingLong(Answer::tookNanos).reversed());
        answers = next;
      }
    }
  }

  /** Returns the time that at least so many answers have taken; zero if fewer were slow. */
  public Duration ofAtLeast(int count, long nowNanos) {
    int left = count;
    for (Answer answer : answers) {
      if (answer.counts(nowNanos) && --left == 0) {
        return Duration.ofNanos(answer.tookNanos());
      }
    }
    return Duration.ZERO;
  }
}
