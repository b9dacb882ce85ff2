package io.ottla.torture.matrix;

import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerTokens;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Interrupts routine operations with faults that last, on a new deployment for each case. A failed
 * case keeps its logs, and does not stop the run. Requires root. Not thread-safe.
 */
public final class MatrixScenario {
  private final Run run;
  private final List<MatrixCase> cases;
  private final Duration timeLimit;

  /**
   * Creates the scenario.
   *
   * @param selectors names of cases, operations or faults. If empty, all cases run in an order that
   *     depends on the seed, so that a time limit selects a random sample
   * @param timeLimit time after which no new case starts
   * @throws IllegalArgumentException if a selector matches no case
   */
  public MatrixScenario(Run run, List<String> selectors, Duration timeLimit) {
    this.run = run;
    this.timeLimit = timeLimit;
    if (selectors.isEmpty()) {
      this.cases = new ArrayList<>(MatrixCase.all());
      Collections.shuffle(cases, run.random());
    } else {
      this.cases =
          selectors.stream()
              .flatMap(selector -> MatrixCase.matching(selector).stream())
              .distinct()
              .toList();
    }
  }

  /**
   * Runs at least one case, and adds any anomalies to the run's findings.
   *
   * @return false if network namespaces cannot be set up on this machine
   */
  public boolean execute() throws IOException, InterruptedException {
    if (!MachineNetwork.isSupported()) {
      return false;
    }
    long deadlineNanos = System.nanoTime() + timeLimit.toNanos();
    int started = 0;
    int passed = 0;
    try (MachineNetwork network = MachineNetwork.create(Deployment.NODES.size())) {
      do {
        if (passes(cases.get(started++), network)) {
          passed++;
        }
      } while (started < cases.size() && System.nanoTime() - deadlineNanos < 0);
    }
    Run.print(
        "cases: %d passed, %d failed, %d not started",
        passed, started - passed, cases.size() - started);
    return true;
  }

  private boolean passes(MatrixCase matrixCase, MachineNetwork network)
      throws IOException, InterruptedException {
    Run.print("%s started at %s", matrixCase.name(), Instant.now());
    Findings findings = new Findings();
    Workspace workspace = run.createWorkspace();
    try (Deployment deployment =
        new Deployment(network, ServerTokens.create(workspace.resolve("tokens.json")))) {
      try {
        Operation operation = matrixCase.operation();
        RandomGenerator random = matrixCase.random(run.seed());
        CaseRun caseRun =
            switch (matrixCase.fault()) {
              case NodeFault fault ->
                  new NodeFaultRun(operation, fault, random, deployment, findings);
              case BucketFault fault ->
                  new BucketFaultRun(operation, fault, random, deployment, findings);
            };
        caseRun.execute(workspace.directory());
      } catch (IOException e) {
        findings.add(Anomaly.NOT_RECOVERED, e.toString());
      }
      if (!findings.isEmpty()) {
        findings.lines().forEach(line -> Run.print("  %s", line));
        deployment.printState();
      }
    }
    if (findings.isEmpty()) {
      workspace.close();
      Run.print("%s passed", matrixCase.name());
      return true;
    }
    Run.print("%s FAILED, logs are in %s", matrixCase.name(), workspace.directory());
    for (Anomaly anomaly : findings.counts().keySet()) {
      run.findings().add(anomaly, "with --cases " + matrixCase.name() + " --seed " + run.seed());
    }
    return false;
  }
}
