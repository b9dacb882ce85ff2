package io.ottla.replication;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds work that has stalled. A disk that hangs throws nothing; it just never answers.
 *
 * <p>Each work reports a step number, which changes as the work advances. If the number stays the
 * same for many looks, the work has stalled. Time is counted in looks, not by a clock. A process
 * that was paused for a minute has not looked meanwhile, so nothing counts as stalled when it
 * resumes.
 *
 * <h2>Threads</h2>
 *
 * One thread looks at all works. It must never block, so it reads only volatile fields. A second
 * thread asks each journal for its end, which may wait for the journal's lock. This probe is
 * watched like the other works.
 */
final class Watchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** The number of looks that make up the bound. */
  static final int LOOKS = 20;

  private final int brokerId;
  private final Supplier<List<WatchedWork>> works;
  private final Runnable probe;
  private final IdleTracker activity;
  private final RecurringTask looking;
  private final RecurringTask probing;
  private final Map<Object, Standstill> seen = new HashMap<>();
  private final AtomicLong probesBegun = new AtomicLong();
  private volatile boolean probeUnderWay;

  /**
   * A work that must advance. Immutable.
   *
   * @param key identifies the work; the same at each look
   * @param name the work's name, for people
   * @param step returns the current step; empty while there is nothing to do. Must not block
   * @param patienceLooks the number of looks at one step after which the work has stalled
   * @param onStalled called at each look while the work is stalled, with the number of times that
   *     its patience has run out, from 1. Called with 0 when the work advances again. Must not
   *     block
   */
  record WatchedWork(
      Object key,
      String name,
      Supplier<OptionalLong> step,
      int patienceLooks,
      Consumer<Integer> onStalled) {}

  /** The number of further looks at which a work was still at the same step. */
  private record Standstill(long step, int looks, boolean stalled) {}

  /**
   * @param bound the time after which a work has stalled
   * @param activity kept from becoming idle while a work stays at one step
   * @param works returns the works to look at now; must not block
   * @param probe asks the journals, which may block; runs on a thread of its own
   */
  Watchdog(
      int brokerId,
      Duration bound,
      IdleTracker activity,
      Supplier<List<WatchedWork>> works,
      Runnable probe) {
    this.brokerId = brokerId;
    this.activity = activity;
    Duration pause = bound.dividedBy(LOOKS);
    this.works = works;
    this.probe = probe;
    this.looking = new RecurringTask("ottla-watchdog-" + brokerId, pause, activity, this::look);
    this.probing =
        new RecurringTask("ottla-watchdog-probe-" + brokerId, pause, activity, this::probe);
  }

  void start() {
    looking.start(Thread.ofPlatform().daemon());
    probing.start(Thread.ofPlatform().daemon());
  }

  private void probe() {
    probesBegun.incrementAndGet();
    probeUnderWay = true;
    try {
      probe.run();
    } finally {
      probeUnderWay = false;
    }
  }

  /**
   * The step of the probe, by which each replica's journal lock is watched; empty while no probe
   * runs.
   */
  OptionalLong probeStep() {
    return probeUnderWay ? OptionalLong.of(probesBegun.get()) : OptionalLong.empty();
  }

  /** Looks at all works once. */
  void look() {
    Set<Object> present = new HashSet<>();
    for (WatchedWork work : new ArrayList<>(works.get())) {
      present.add(work.key());
      OptionalLong step = work.step().get();
      Standstill before = seen.get(work.key());
      if (step.isEmpty() || before == null || before.step() != step.getAsLong()) {
        goesOn(work, before);
        if (step.isPresent()) {
          seen.put(work.key(), new Standstill(step.getAsLong(), 0, false));
        } else {
          seen.remove(work.key());
        }
        continue;
      }
      activity.markActive();
      int looks = before.looks() + 1;
      boolean stalled = looks >= work.patienceLooks();
      seen.put(work.key(), new Standstill(before.step(), looks, stalled));
      if (stalled) {
        if (!before.stalled()) {
          LOG.error("stands still: broker={} what={} step={}", brokerId, work.name(), step);
        }
        work.onStalled().accept(looks / work.patienceLooks());
      }
    }
    seen.keySet().retainAll(present);
  }

  private void goesOn(WatchedWork work, @Nullable Standstill before) {
    if (before != null && before.stalled()) {
      LOG.warn("goes on: broker={} what={}", brokerId, work.name());
      work.onStalled().accept(0);
    }
  }

  /** Ends the watch. Does not wait for a probe that has stalled. */
  @Override
  public void close() {
    looking.close();
    probing.close();
  }
}
