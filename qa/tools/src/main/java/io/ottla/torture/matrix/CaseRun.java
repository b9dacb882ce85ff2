package io.ottla.torture.matrix;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/** One run of a {@link MatrixCase} on a new deployment. Not thread-safe. */
abstract sealed class CaseRun permits NodeFaultRun, BucketFaultRun {
  final Operation operation;
  final RandomGenerator random;
  final Deployment deployment;
  final Findings findings;
  final Ledger ledger;
  final Workload workload;
  final Backups backups;
  final CaseLog log = new CaseLog();

  CaseRun(Operation operation, RandomGenerator random, Deployment deployment, Findings findings) {
    this.operation = operation;
    this.random = random;
    this.deployment = deployment;
    this.findings = findings;
    this.ledger = new Ledger(findings);
    this.workload = new Workload(deployment, ledger);
    this.backups = new Backups(deployment, ledger);
  }

  /**
   * Runs the case, and adds violations of safety to the findings.
   *
   * @param directory the parent directory for the files of all nodes
   * @throws IOException if the deployment does not make the required progress
   */
  abstract void execute(Path directory) throws IOException, InterruptedException;
}
