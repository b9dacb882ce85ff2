package io.ottla.state.queue;

import io.ottla.state.queue.Scan.Match;
import java.util.function.LongPredicate;

/**
 * Finds the matches of one scan that take no memory, because they only lengthen a range of a {@link
 * KeyBacklog}. A scan passes any number of those, so it keeps up with a flood. Not thread-safe.
 */
public final class BacklogRun {
  private final LongPredicate hasBacklog;
  private long endOffset = -1;

  /** Creates an empty run, with a test of whether a {@link Match#keyHash} has a backlog. */
  public BacklogRun(LongPredicate hasBacklog) {
    this.hasBacklog = hasBacklog;
  }

  /** Returns whether a match lengthens the run. Each match must be passed once, in offset order. */
  public boolean tryExtend(Match match) {
    boolean joinsBacklog = match.dueMs() == 0 && hasBacklog.test(match.keyHash());
    boolean isAdjacent = match.offset() == endOffset;
    endOffset = joinsBacklog ? match.offset() + 1 : -1;
    return joinsBacklog && isAdjacent;
  }
}
