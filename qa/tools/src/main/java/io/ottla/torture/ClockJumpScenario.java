package io.ottla.torture;

import io.ottla.torture.clock.ClockShifter;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes the wall clock of a server under load jump forward and backward by days and years, and
 * starts the server once with the clock in 1970. The server is killed at about half of the jumps.
 * Not thread-safe.
 */
public final class ClockJumpScenario {
  /** Minimum time for which a shift stays in effect. Longer than the retention check interval. */
  private static final int MIN_HOLD_MILLIS = 6_500;

  private static final int MAX_HOLD_MILLIS = 9_000;
  private static final List<Integer> SHIFT_DAYS = List.of(1, 8, 365, -1, -8, -365);

  private final Run run;
  private final int jumps;
  private int kills;

  /**
   * Creates the scenario.
   *
   * @param jumps number of jumps, at most seven; the last is the restart in 1970
   */
  public ClockJumpScenario(Run run, int jumps) {
    this.run = run;
    this.jumps = jumps;
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      ClockShifter clock = ClockShifter.create(ServerUnderTest.packaged(), workspace.directory());
      SingleNodeHarness harness =
          SingleNodeHarness.start(
              run, workspace, Workload.Size.normal(), List.of(clock.jvmOption()));
      try {
        harness.workload().context().throttleAfter(0);
        List<Duration> shifts = chooseShifts();
        for (Duration shift : shifts) {
          jump(harness, clock, shift);
        }
        clock.setShift(Duration.ZERO);
        harness.awaitAcked(Long.MAX_VALUE, Duration.ofSeconds(2));
        harness.verify();
        Set<Duration> unobserved = new HashSet<>(shifts);
        unobserved.removeAll(ClockShifter.parseShifts(Files.readString(harness.server().log())));
        if (!unobserved.isEmpty()) {
          run.findings()
              .add(
                  Anomaly.INCOMPLETE_RUN,
                  "the server never observed the clock shifts " + unobserved);
        }
        Run.print(
            "clock: %d jumps, %d observed by the server; %d kill -9",
            shifts.size(), shifts.size() - unobserved.size(), kills);
        harness.report();
      } finally {
        harness.shutdown();
      }
    }
  }

  /** Returns distinct shifts in random order, followed by the shift to 1970. */
  private List<Duration> chooseShifts() {
    List<Duration> shifts = new ArrayList<>();
    List<Integer> remaining = new ArrayList<>(SHIFT_DAYS);
    while (shifts.size() < jumps - 1 && !remaining.isEmpty()) {
      shifts.add(
          Duration.ofDays(remaining.remove(/* index */ run.random().nextInt(remaining.size()))));
    }
    shifts.add(Duration.ofMillis(60_000 - System.currentTimeMillis()));
    return shifts;
  }

  private void jump(SingleNodeHarness harness, ClockShifter clock, Duration shift)
      throws IOException, InterruptedException {
    boolean in1970 = shift.toDays() < -10_000;
    boolean kill = in1970 || run.random().nextBoolean();
    if (kill && (in1970 || run.random().nextBoolean())) {
      harness.kill();
      clock.setShift(shift);
      harness.restart();
      kills++;
      kill = false;
    } else {
      clock.setShift(shift);
    }
    harness.awaitAcked(Long.MAX_VALUE, run.randomDuration(MIN_HOLD_MILLIS, MAX_HOLD_MILLIS));
    if (kill) {
      harness.kill();
      harness.restart();
      kills++;
    }
    harness.workload().verifyCommits();
    Run.print("clock shifted by %d days", shift.toDays());
  }
}
