package io.ottla.torture.damage;

import io.ottla.torture.damage.DamageCase.DamageResult;
import io.ottla.torture.damage.DamageCase.Done;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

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
}
