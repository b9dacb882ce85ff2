package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An operator's requests about the backup. Restore points are verified by restoring topics under
 * new names. Not thread-safe.
 */
final class Backups {
  static final String BACKUP_NOW = "/cluster/" + Deployment.CLUSTER + "/backup";

  private static final Duration STATUS_POLL_INTERVAL = Duration.ofMillis(700);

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
    Api.Reply reply = node.post(BACKUP_NOW, Api.object());
    return new RestorePoint(reply.expect(200).required("time").asString(), expected);
  }

  /** Requests restore points until one is complete. */
  RestorePoint take() throws IOException, InterruptedException {
    return deployment.await("a backup succeeds", this::take);
  }

  void takeOver() throws IOException, InterruptedException {
    send(BACKUP_NOW, Api.object().put("take_over", true)).expect(200);
  }

  void copyTo(String url) throws IOException, InterruptedException {
    send(BACKUP_NOW, Api.object().put("to", url)).expect(200);
  }

  /** Gives up the unavailable events, which must be exactly these of the history topic. */
  void acceptLoss(ObjectNode options, List<Ledger.Position> expected)
      throws IOException, InterruptedException {
    ledger.giveUp(send(BACKUP_NOW, options.put("accept_loss", true)).expect(200), expected);
  }

  /** Restores the cluster, and returns the response. */
  JsonNode restoreCluster(JsonNode options) throws IOException, InterruptedException {
    return restore(options).expect(201);
  }

  void requireBackupFails(String... anyCode) throws IOException, InterruptedException {
    requireProblem(send(BACKUP_NOW, Api.object()), anyCode);
  }

  /** Requires that a restore of the cluster fails, and leaves no cluster. */
  void requireRestoreFails(JsonNode options, String code) throws IOException, InterruptedException {
    requireProblem(restore(options), code);
    deployment.api(1).get("/cluster/" + Deployment.CLUSTER).expect(404);
  }

  /** Sends a request to a deployment without faults of nodes, whose first response counts. */
  private Api.Reply send(String path, JsonNode body) throws IOException, InterruptedException {
    return deployment.await(path + " responds", node -> node.post(path, body));
  }

  private Api.Reply restore(JsonNode options) throws IOException, InterruptedException {
    return deployment.await("the restore ends", node -> node.restore(options));
  }

  static void requireProblem(Api.Reply reply, String... anyCode) throws IOException {
    if (!List.of(anyCode).contains(reply.body().path("code").asString(""))) {
      throw new IOException("expected an error of " + List.of(anyCode) + ", but got " + reply);
    }
  }

  /** Waits until the status meets a condition on each healthy node in turn. */
  void awaitStatus(String condition, Predicate<BackupStatus> isMet)
      throws IOException, InterruptedException {
    for (int id : deployment.healthyNodes()) {
      Await.until(
          "node " + id + " reports that the backup " + condition,
          STATUS_POLL_INTERVAL,
          () -> {
            BackupStatus status = BackupStatus.read(deployment, id);
            if (!isMet.test(status)) {
              throw new IOException(status.toString());
            }
            return status;
          });
    }
  }

  /** Restores the live topic. */
  void verify(RestorePoint point) throws IOException, InterruptedException {
    verify(Workload.LIVE_TOPIC, point.time(), point.expected());
  }

  /** Restores the live topic from a restore point that the server writes without a request. */
  void verifyNextRestorePoint() throws IOException, InterruptedException {
    Map<String, Ledger.Position> expected = ledger.acknowledged(Workload.LIVE_TOPIC);
    Instant start = Instant.now();
    Instant time =
        deployment.await(
            "the next restore point is written",
            node -> {
              JsonNode entry = node.get("/backup").expect(200).required("clusters").required(0);
              Instant newest = Instant.parse(entry.required("newest_restore_point").asString());
              if (!newest.isAfter(start)) {
                throw new IOException(entry.toString());
              }
              return newest;
            });
    verify(new RestorePoint(time.toString(), expected));
  }

  /** Restores all topics. No event may have been acknowledged since the point was requested. */
  void verifyAllTopics(RestorePoint point) throws IOException, InterruptedException {
    for (String topic : ledger.topics()) {
      verify(topic, point.time(), ledger.acknowledged(topic));
    }
  }

  private void verify(String topic, String time, Map<String, Ledger.Position> expected)
      throws IOException, InterruptedException {
    String copy = deployment.await("the backup is restored", node -> restore(node, topic, time));
    ledger.verify(deployment, copy, expected);
  }

  /** Uses a new name for each attempt, because one without a response may have succeeded. */
  private String restore(Api node, String topic, String time)
      throws IOException, InterruptedException {
    String copy = "restored-" + restoreCount++;
    node.restore("topics=" + topic + "&as=" + copy, Api.object().put("at", time)).expect(201);
    return copy;
  }
}
