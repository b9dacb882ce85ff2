package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Runs a case with a {@link NodeFault} on a new deployment. The fault is repaired only after the
 * deployment has proved that it works without the victim. Not thread-safe.
 */
final class NodeFaultRun extends CaseRun {
  private static final String NEW_TOPIC = "created-during-fault";
  private static final String FETCHED_BYTES_METRIC = "ottla_copy_fetched_bytes_total";

  /**
   * One segment for each partition of the live topic. All events that a victim misses take far less
   * than that, and each broker stores at least twice as much.
   */
  private static final long MAX_CATCH_UP_BYTES =
      (long) Workload.PARTITIONS * Workload.SEGMENT_BYTES;

  /** How long a node may accept a revoked token, including a margin for slow machines. */
  private static final Duration MAX_REVOCATION_DELAY = Deployment.MAX_VIEW_AGE.plusSeconds(10);

  private final NodeFault fault;
  private OptionalLong revokedNanos = OptionalLong.empty();

  NodeFaultRun(
      Operation operation,
      NodeFault fault,
      RandomGenerator random,
      Deployment deployment,
      Findings findings) {
    super(operation, random, deployment, findings);
    this.fault = fault;
  }

  @Override
  void execute(Path directory) throws IOException, InterruptedException {
    try (workload) {
      NodeList initial = setUp(directory);
      Procedure procedure = operation.newProcedure(deployment, backups, random);
      Procedure.FaultPoint point = procedure.begin();
      int victim = Procedure.choose(point.victims(), random);
      fault.inject(deployment, victim, random);
      log.print("fault injected into node " + victim + " when " + point.step());

      checkDuringFault(victim);
      log.print("the deployment works during the fault");

      procedure.repair(fault, victim);
      procedure.finish();
      NodeList repaired = deployment.awaitStable();
      log.print("the operation is complete, and all brokers and voters are in sync");
      checkAfterRepair();
      checkCatchUp(victim, initial, repaired);
    }
  }

  private NodeList setUp(Path directory) throws IOException, InterruptedException {
    Path bucket = directory.resolve("bucket");
    BucketDirectories.initialize(bucket);
    deployment.start(directory, List.of("--bucket", bucket.toString()), random);
    if (operation != Operation.JOIN) {
      deployment.addNode();
    }
    log.print("the nodes are running");
    int brokers = operation.chooseBrokerCount(random);
    workload.createCluster(brokers);
    workload.fillBulkTopic();
    workload.startPublisher();
    if (operation == Operation.BACKUP || operation == Operation.SPLIT) {
      workload.fillIdWindow(); // the other operations copy ids only as part of a file
    }
    deployment.fillDisks();
    NodeList nodes = deployment.awaitStable();
    for (int id : deployment.healthyNodes()) {
      useRevocableToken(id).expect(200);
    }
    log.print(
        "%s brokers are filled, and the controller is on node %s"
            .formatted(brokers, Deployment.NODES.stream().filter(nodes::isController).toList()));
    return nodes;
  }

  private void checkDuringFault(int victim) throws IOException, InterruptedException {
    workload.writeWithKafka();
    log.print("new Kafka clients have written to all partitions");
    workload.createTopic(NEW_TOPIC, Workload.PARTITIONS);
    deployment.delete("/token/limited");
    revokedNanos = OptionalLong.of(System.nanoTime());
    deployment.awaitNodes(
        "no broker is being reassigned to the victim", nodes -> !nodes.isReassigningTo(victim));
    for (int id : Deployment.NODES) {
      if (deployment.healthyNodes().contains(id) || (operation == Operation.JOIN && id != victim)) {
        Await.until("node " + id + " serves clients", () -> requireService(id));
      } else if (id != victim || fault.isVictimResponsive()) {
        Await.until(
            "node " + id + " either serves or rejects clients", () -> requireTruthfulReadiness(id));
      }
    }
    backups.verify(backups.take());
    workload
        .writeWithKafka(); // the victim may respond differently now that it has noticed the fault
  }

  /** Requires that a node is ready, writes to all partitions and rejects the revoked token. */
  private JsonNode requireService(int id) throws IOException, InterruptedException {
    deployment.api(id).get("/health/ready").expect(200);
    workload.writeWithHttp(id, Workload.LIVE_TOPIC);
    workload.writeWithHttp(id, NEW_TOPIC);
    JsonNode rejection = useRevocableToken(id).expect(401);
    workload.requireKafkaRejects(id, deployment.tokens().limited());
    return rejection;
  }

  /**
   * Requires service from a node if it is ready. It must not accept the revoked token either way.
   */
  private JsonNode requireTruthfulReadiness(int id) throws IOException, InterruptedException {
    if (!deployment.node(id).isRunning()) {
      return MissingNode.getInstance();
    }
    if (deployment.api(id).get("/health/ready").status() == 200) {
      return requireService(id);
    }
    deployment.api(id).get("/health/ready?scope=node").expect(503);
    Api.Reply reply = useRevocableToken(id);
    return reply.status() == 401 ? reply.body() : reply.expect(503);
  }

  private Api.Reply useRevocableToken(int id) throws IOException, InterruptedException {
    boolean isOverdue =
        revokedNanos.isPresent()
            && System.nanoTime() - revokedNanos.getAsLong() > MAX_REVOCATION_DELAY.toNanos();
    try (Api client = deployment.newClient(id, deployment.tokens().limited())) {
      Api.Reply reply =
          client.get("/events?topic=" + Workload.LIVE_TOPIC + "&partition=0&max_events=1");
      if (isOverdue && reply.status() == 200) {
        findings.add(
            Anomaly.UNEXPECTED_RESPONSE, "node " + id + " still accepts the revoked token");
      }
      return reply;
    }
  }

  private void checkAfterRepair() throws IOException, InterruptedException {
    for (int id : deployment.healthyNodes()) {
      if (useRevocableToken(id).status() == 200) {
        findings.add(
            Anomaly.UNEXPECTED_RESPONSE,
            "node " + id + " is in sync, but accepts the revoked token");
      }
      Await.until("node " + id + " serves clients", () -> requireService(id));
    }
    backups.verify(backups.take());
    workload.stopPublisher();
    ledger.verifyAll(deployment);
    ledger.verifyReplicas(deployment);
  }

  /** Checks that a victim that has kept its disk and its brokers did not copy them again. */
  private void checkCatchUp(int victim, NodeList initial, NodeList repaired)
      throws IOException, InterruptedException {
    // Brokers are moved off a full disk, and may be moved back afterwards.
    boolean hasKeptData =
        operation != Operation.REPLACE
            && fault != NodeFault.LOST_DISK
            && fault != NodeFault.FULL_DISK;
    if (!hasKeptData
        || !repaired.hasBrokers(victim)
        || !initial.inSyncBrokers(victim).containsAll(repaired.inSyncBrokers(victim))) {
      return;
    }
    long fetchedBytes = (long) deployment.metrics(victim).sum(FETCHED_BYTES_METRIC);
    if (fetchedBytes > MAX_CATCH_UP_BYTES) {
      findings.add(
          Anomaly.NOT_RECOVERED,
          "node " + victim + " copied " + fetchedBytes + " bytes to catch up");
    }
  }
}
