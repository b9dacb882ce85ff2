package io.ottla.replication.rpc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * How slowly another node has answered in the last twenty seconds. Only answers count: a node that
 * says nothing may be gone, and nobody should wait longer for that. Thread-safe; a quick answer
 * after a quick one takes no lock.
 *
 * <p>Slow answers count once enough of them have come in a row, each to a request that was sent
 * after the answer before. A process that stood still answers late once, however many requests
 * waited for it. A slow one answers late again and again.
 */
public final class PeerLatency {
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final long COUNTS_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final int inARow;

  /** The last slow answers since a quick one, the oldest first. Replaced under the monitor. */
  private volatile List<AnswerTime> row = List.of();

  /** The quickest answer of each full row, dated at the row's end. Replaced under the monitor. */
  private volatile List<AnswerTime> counted = List.of();

  private record AnswerTime(long tookNanos, long atNanos) {
    boolean counts(long nowNanos) {
      return nowNanos - atNanos < COUNTS_NANOS;
    }
  }

  /** Begins without answers. So many slow ones in a row, at least 1, will count. */
  public PeerLatency(int inARow) {
    this.inARow = inARow;
  }

  /** Notes an answer to what was begun at the first of these times, by {@link System#nanoTime}. */
  public void answered(long begunNanos, long nowNanos) {
    if (nowNanos - begunNanos >= SLOW_NANOS) {
      answeredSlowly(begunNanos, nowNanos);
    } else if (!row.isEmpty()) {
      synchronized (this) {
        row = List.of();
      }
    }
  }

  private synchronized void answeredSlowly(long begunNanos, long nowNanos) {
    List<AnswerTime> next = new ArrayList<>(row);
    next.removeIf(answer -> !answer.counts(nowNanos) || answer.atNanos() - begunNanos > 0);
    next.add(new AnswerTime(nowNanos - begunNanos, nowNanos));
    if (next.size() == inARow) {
      long quickestNanos = next.stream().mapToLong(AnswerTime::tookNanos).min().orElseThrow();
      List<AnswerTime> all = new ArrayList<>(counted);
      all.removeIf(answer -> answer.tookNanos() <= quickestNanos || !answer.counts(nowNanos));
      all.add(new AnswerTime(quickestNanos, nowNanos));
      counted = all;
      next.removeFirst();
    }
    row = next;
  }

  /** Returns the longest time that all answers of a row have taken; zero if no row was slow. */
  public Duration at(long nowNanos) {
    for (AnswerTime answer : counted) { // the slowest is the first
      if (answer.counts(nowNanos)) {
        return Duration.ofNanos(answer.tookNanos());
      }
    }
    return Duration.ZERO;
  }
}
