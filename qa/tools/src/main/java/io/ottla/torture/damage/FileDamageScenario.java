package io.ottla.torture.damage;

import io.ottla.torture.damage.DamageCase.DamageResult;
import io.ottla.torture.damage.DamageCase.InjectedFault;
import io.ottla.torture.damage.DamageCase.Mode;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Applies every kind of damage to every kind of file in a small deployment. Independent faults are
 * combined into one case, which needs one server start. If a case fails, each of its faults is
 * rerun in isolation to find the cause. Not thread-safe.
 */
public final class FileDamageScenario {
  private static final int CASES_PER_REPORT = 20;

  /** Maximum number of faults to rerun in isolation. Bounds the run time if most cases fail. */
  private static final int MAX_ISOLATED_RUNS = 60;

  private final Run run;
  private final int minFaults;
  private final Duration timeLimit;
  private int isolatedRuns;

  /**
   * Creates the scenario.
   *
   * @param minFaults minimum number of faults to inject
   * @param timeLimit time after which no new case starts
   */
  public FileDamageScenario(Run run, int minFaults, Duration timeLimit) {
    this.run = run;
    this.minFaults = minFaults;
    this.timeLimit = timeLimit;
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    DamageTable table = new DamageTable();
    int cases = 0;
    try (Workspace workspace = run.createWorkspace()) {
      BaseDeployment base = BaseDeployment.create(workspace, run.seed(), run.random().split());
      DamagePlan plan = new DamagePlan(workspace, base, run.random().split());
      while (table.total() < minFaults && System.nanoTime() - startedNanos < timeLimit.toNanos()) {
        DamageCase damageCase = plan.next();
        if (!damageCase.faults().isEmpty()) {
          runCase(workspace, plan, damageCase, table);
          cases++;
          if (cases % CASES_PER_REPORT == 0) {
            Run.print("%d faults in %d cases", table.total(), cases);
          }
        }
        damageCase.remove(workspace);
      }
    }
    table.print();
    if (table.total() < minFaults) {
      run.findings()
          .add(
              Anomaly.INCOMPLETE_RUN,
              "injected only %d of %d faults within %s"
                  .formatted(table.total(), minFaults, timeLimit));
    }
    Run.print("file damage: %d faults in %d cases", table.total(), cases);
  }

  private void runCase(
      Workspace workspace, DamagePlan plan, DamageCase damageCase, DamageTable table)
      throws IOException, InterruptedException {
    plan.saveDamagedFiles(damageCase);
    DamageResult result = damageCase.verify(workspace);
    if (result instanceof DamageResult.Failed failed) {
      Run.print(
          "case %d, %s, failed: %s",
          damageCase.number(), damageCase.mode().title(), failed.reason());
      List<InjectedFault> causes = findCauses(workspace, plan, damageCase);
      table.add(damageCase, result, causes);
      String message =
          "case %d, %s, %s: %s"
              .formatted(damageCase.number(), damageCase.mode().title(), causes, failed.reason());
      Run.print("%s", message);
      run.findings().add(Anomaly.NOT_RECOVERED, message);
    } else {
      table.add(damageCase, result, List.of());
    }
  }

  /**
   * Returns the faults that cause a failure in isolation, or all faults of the case if none does.
   */
  private List<InjectedFault> findCauses(Workspace workspace, DamagePlan plan, DamageCase failed)
      throws IOException, InterruptedException {
    List<InjectedFault> causes = new ArrayList<>();
    boolean indivisible =
        failed.faults().size() == 1 || failed.mode() == DamageCase.Mode.TWO_BROKERS;
    for (InjectedFault fault : indivisible ? List.<InjectedFault>of() : failed.faults()) {
      if (isolatedRuns++ < MAX_ISOLATED_RUNS) {
        DamageCase isolated = plan.isolate(failed, List.of(fault));
        if (isolated.verify(workspace) instanceof DamageResult.Failed) {
          causes.add(fault);
        }
        isolated.remove(workspace);
      }
    }
    return causes.isEmpty() ? failed.faults() : causes;
  }

  /** Counts results by kind of damage and kind of file. Not thread-safe. */
  private static final class DamageTable {
    private final Map<String, int[]> rows = new TreeMap<>();
    private final List<Duration> recoveryTimes = new ArrayList<>();
    private int total;

    /**
     * Adds the result of a case.
     *
     * @param causes the faults that caused the case to fail; empty if it passed
     */
    void add(DamageCase damageCase, DamageResult result, List<InjectedFault> causes) {
      for (InjectedFault fault : damageCase.faults()) {
        int column = causes.contains(fault) ? 2 : result instanceof DamageResult.Rejected ? 1 : 0;
        rows.computeIfAbsent(rowLabel(damageCase.mode(), fault), _ -> new int[3])[column]++;
        total++;
      }
      if (result instanceof DamageResult.Recovered recovered) {
        recoveryTimes.add(recovered.time());
      }
    }

    private static String rowLabel(Mode mode, InjectedFault fault) {
      return "%-24s  %-22s  %-14s"
          .formatted(
              mode.title(),
              fault.target().kind(),
              fault.damage().name().toLowerCase(Locale.ROOT).replace('_', ' '));
    }

    int total() {
      return total;
    }

    void print() {
      Run.print(
          "%-24s  %-22s  %-14s %7s %7s %7s", "who", "what", "damage", "well", "error", "failed");
      rows.forEach(
          (row, counts) -> Run.print("%s %7d %7d %7d", row, counts[0], counts[1], counts[2]));
      List<Duration> sorted = recoveryTimes.stream().sorted().toList();
      if (!sorted.isEmpty()) {
        Run.print(
            "time from start to recovery: p50 %.1f s, max %.1f s",
            Run.seconds(sorted.get(sorted.size() / 2)), Run.seconds(sorted.getLast()));
      }
    }
  }
}
