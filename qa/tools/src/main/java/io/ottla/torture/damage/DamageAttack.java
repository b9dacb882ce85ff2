package io.ottla.torture.damage;

import io.ottla.torture.damage.DamageCase.DamageResult;
import io.ottla.torture.damage.DamageCase.DamagedPart;
import io.ottla.torture.damage.DamageCase.Done;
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
 * An attack with damages of every kind to every kind of file of a small deployment. Damages that do
 * not touch each other share a start. When a start fails, each of its damages is tried alone, to
 * find the cause. One owner.
 */
public final class DamageAttack {
  private static final int SAY_EVERY = 20;

  /**
   * The largest number of damages that are tried alone. It bounds the time that a thoroughly broken
   * server takes.
   */
  private static final int MOST_TRIED_ALONE = 60;

  private final Run run;
  private final int damages;
  private final Duration atMost;
  private int triedAlone;

  /**
   * @param damages the least number of damages
   * @param atMost the time after which no case is begun
   */
  public DamageAttack(Run run, int damages, Duration atMost) {
    this.run = run;
    this.damages = damages;
    this.atMost = atMost;
  }

  /** Runs the attack to its end and adds every anomaly to the run's findings. */
  public void attack() throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    DamageTable table = new DamageTable();
    int cases = 0;
    try (Workspace workspace = run.workspace()) {
      BaseDeployment base = BaseDeployment.make(workspace, run.seed(), run.random().split());
      DamagePlan plan = new DamagePlan(workspace, base, run.random().split());
      while (table.total() < damages && System.nanoTime() - startedNanos < atMost.toNanos()) {
        DamageCase next = plan.next();
        if (!next.done().isEmpty()) {
          judge(workspace, plan, next, table);
          cases++;
          if (cases % SAY_EVERY == 0) {
            Run.say("%d damages in %d starts", table.total(), cases);
          }
        }
        next.remove(workspace);
      }
    }
    table.print();
    if (table.total() < damages) {
      run.findings()
          .add(
              Anomaly.NOT_DONE,
              "%d damages of %d within %s".formatted(table.total(), damages, atMost));
    }
    Run.say("damages: %d in %d starts", table.total(), cases);
  }

  private void judge(Workspace workspace, DamagePlan plan, DamageCase next, DamageTable table)
      throws IOException, InterruptedException {
    plan.remember(next);
    DamageResult result = next.judge(workspace);
    if (result instanceof DamageResult.Failed failed) {
      Run.say("case %d, %s, fails: %s", next.number(), next.mode().title(), failed.what());
      List<Done> blamed = blame(workspace, plan, next);
      table.add(next, result, blamed);
      String word =
          "case %d, %s, %s: %s"
              .formatted(next.number(), next.mode().title(), blamed, failed.what());
      Run.say("%s", word);
      run.findings().add(Anomaly.NOT_HEALED, word);
    } else {
      table.add(next, result, List.of());
    }
  }

  /** Returns the damages that fail alone, or all of the case if none does. */
  private List<Done> blame(Workspace workspace, DamagePlan plan, DamageCase failed)
      throws IOException, InterruptedException {
    List<Done> blamed = new ArrayList<>();
    boolean alone = failed.done().size() == 1 || failed.mode() == DamageCase.DamagedPart.TWO;
    for (Done one : alone ? List.<Done>of() : failed.done()) {
      if (triedAlone++ < MOST_TRIED_ALONE) {
        DamageCase again = plan.alone(failed, List.of(one));
        if (again.judge(workspace) instanceof DamageResult.Failed) {
          blamed.add(one);
        }
        again.remove(workspace);
      }
    }
    return blamed.isEmpty() ? failed.done() : blamed;
  }

  /** Counts the results by kind of damage and kind of file. One owner. */
  private static final class DamageTable {
    private final Map<String, int[]> rows = new TreeMap<>();
    private final List<Duration> healed = new ArrayList<>();
    private int total;

    /** Adds the result of a case; {@code blamed} are those of its damages that failed. */
    void add(DamageCase done, DamageResult result, List<Done> blamed) {
      for (Done one : done.done()) {
        int column = blamed.contains(one) ? 2 : result instanceof DamageResult.Refused ? 1 : 0;
        rows.computeIfAbsent(row(done.mode(), one), _ -> new int[3])[column]++;
        total++;
      }
      if (result instanceof DamageResult.Healed well) {
        healed.add(well.time());
      }
    }

    private static String row(DamagedPart mode, Done done) {
      return "%-24s  %-22s  %-14s"
          .formatted(
              mode.title(),
              done.target().kind(),
              done.damage().name().toLowerCase(Locale.ROOT).replace('_', ' '));
    }

    int total() {
      return total;
    }

    void print() {
      Run.say(
          "%-24s  %-22s  %-14s %7s %7s %7s", "who", "what", "damage", "well", "refused", "failed");
      rows.forEach(
          (row, counts) -> Run.say("%s %7d %7d %7d", row, counts[0], counts[1], counts[2]));
      List<Duration> sorted = healed.stream().sorted().toList();
      if (!sorted.isEmpty()) {
        Run.say(
            "well again after the start: p50 %.1f s, max %.1f s",
            Run.seconds(sorted.get(sorted.size() / 2)), Run.seconds(sorted.getLast()));
      }
    }
  }
}
