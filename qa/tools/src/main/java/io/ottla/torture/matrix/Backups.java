package io.ottla.torture.matrix;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.util.Map;

/**
 * Creates restore points, and verifies them by restoring the live topic under a new name. Not
 * thread-safe.
 */
final class Backups {
  private final Deployment deployment;
  private final Ledger ledger;
  private int restoreCount;

  /**
   * A restore point that the server reported as complete.
   *
   * @param expected the events of the live topic that were acknowledged before it was requested
   */
  record RestorePoint(String time, Map<String, Ledger.Position> expected) {}

  Backups(Deployment deployment, Ledger ledger) {
    this.deployment = deployment;
    this.ledger = ledger;
  }

  /** Requests a restore point, and throws if that fails. Any thread may call this. */
  RestorePoint take(Api node) throws IOException, InterruptedException {
    Map<String, Ledger.Position> expected = ledger.acknowledged(Workload.LIVE_TOPIC);
    Api.Reply reply = node.post("/cluster/" + Deployment.CLUSTER + "/backup", Api.object());
    return new RestorePoint(reply.expect(200).required("time").asString(), expected);
  }

  void takeAndVerify() throws IOException, InterruptedException {
    verify(deployment.await("a backup succeeds", this::take));
  }

  void verify(RestorePoint point) throws IOException, InterruptedException {
    String topic = deployment.await("the backup is restored", node -> restore(node, point));
    ledger.verify(deployment, topic, point.expected());
  }

  /** Uses a new name for each attempt, because one without a response may have succeeded. */
  private String restore(Api node, RestorePoint point) throws IOException, InterruptedException {
    String topic = "restored-" + restoreCount++;
    node.post(
            "/restore?topics=" + Workload.LIVE_TOPIC + "&as=" + topic,
            Api.object().put("at", point.time()))
        .expect(201);
    return topic;
  }
}
