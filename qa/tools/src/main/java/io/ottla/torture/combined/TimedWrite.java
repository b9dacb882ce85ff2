package io.ottla.torture.combined;

import io.ottla.torture.combined.Write.Outcome;

/**
 * A write, and the epoch times between which it took effect. Immutable.
 *
 * @param sentAtMs when its client first asked for the commit
 * @param confirmedAtMs when it was first acknowledged, or one of its events was first received
 */
record TimedWrite(Write write, Outcome outcome, long sentAtMs, long confirmedAtMs) {
  static final long NEVER = Long.MAX_VALUE;
}
