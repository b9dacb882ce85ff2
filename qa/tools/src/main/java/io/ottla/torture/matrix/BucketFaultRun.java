package io.ottla.torture.matrix;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Runs a case with a {@link BucketFault} on a new deployment that has offloaded events. The fault
 * lasts until the end, so it also affects the final checks. Not thread-safe.
 */
final class BucketFaultRun extends CaseRun {
  private final BucketFault fault;

  BucketFaultRun(
      Operation operation,
      BucketFault fault,
      RandomGenerator random,
      Deployment deployment,
      Findings findings) {
    super(operation, random, deployment, findings);
    this.fault = fault;
  }

  @Override
  void execute(Path directory) throws IOException, InterruptedException {
    try (workload;
        S3Bucket bucket = S3Bucket.start(deployment.network().hostAddress());
        Incident incident =
            fault.newIncident(
                new Incident.Context(deployment, bucket, workload, ledger, backups, directory))) {
      List<String> arguments = new ArrayList<>(incident.serverArguments());
      arguments.addAll(List.of("--bucket", bucket.url(), "--backup-interval", "1s"));
      deployment.start(directory, arguments, random);
      setUp();
      if (operation == Operation.RESTORE) {
        restoreDuring(incident);
      } else {
        operateDuring(incident);
      }
      checkFinalState();
    }
  }

  /** Starts no more nodes and brokers than the operation needs. */
  private void setUp() throws IOException, InterruptedException {
    if (operation == Operation.DRAIN || operation == Operation.SPLIT) {
      deployment.addNode();
    }
    log.print("the nodes are running");
    workload.createCluster(operation == Operation.JOIN ? 6 : 3);
    backups.take(); // The history must pass through the WAL, which later snapshots make garbage.
    workload.offloadHistory();
    workload.startPublisher();
    deployment.awaitStable();
    backups.awaitStatus("is healthy", BackupStatus::isHealthy);
    log.print("the history is offloaded");
  }

  private void operateDuring(Incident incident) throws IOException, InterruptedException {
    Procedure procedure = operation.newProcedure(deployment, backups, random);
    if (operation == Operation.BACKUP) {
      procedure.begin(); // The fault interrupts a restore point.
      incident.inject();
      log.print("fault injected");
    } else {
      incident.inject();
      incident.awaitTrueStatus();
      log.print("fault injected, and reported by all nodes");
      procedure.begin();
    }
    procedure.finish();
    deployment.awaitStable();
    requireService();
    log.print("the operation is complete, and all nodes serve clients");
    incident.awaitTrueStatus();
    log.print("all nodes report the fault");
    incident.recover();
    log.print("the way out was taken");
    workload.stopPublisher();
  }

  private void restoreDuring(Incident incident) throws IOException, InterruptedException {
    workload.stopPublisher();
    incident.prepareForLoss();
    Backups.RestorePoint last = backups.take();
    deployment.replaceAllDisks();
    log.print("all disks are lost, and the nodes have started again");
    incident.injectAndRestore(last);
    log.print("the cluster is restored");
    deployment.awaitStable();
    requireService();
    log.print("all nodes serve clients");
  }

  private void requireService() throws IOException, InterruptedException {
    for (int id : deployment.healthyNodes()) {
      Await.until(
          "node " + id + " serves clients",
          () -> {
            workload.writeWithHttp(id, Workload.LIVE_TOPIC);
            return deployment.api(id).get("/health/ready").expect(200);
          });
    }
    workload.writeWithKafka();
  }

  private void checkFinalState() throws IOException, InterruptedException {
    Backups.RestorePoint point = backups.take();
    backups.awaitStatus("is healthy again", BackupStatus::isHealthy);
    ledger.verifyAll(deployment);
    ledger.verifyReplicas(deployment);
    backups.verifyAllTopics(point);
    log.print("every acknowledged event was read and restored");
  }
}
