package io.ottla.torture.matrix;

import io.ottla.testkit.Api;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Takes backups, and verifies them by restoring the live topic under a new name. Not thread-safe.
 */
final class Backups {
  /** A failed backup ends with this file. */
  private static final String FAILURE_FILE = "failure.txt";

  private static final int TAIL_BYTES = 16 << 10;

  private final Deployment deployment;
  private final Ledger ledger;
  private int restoreCount;

  /**
   * A backup that the server reported as complete.
   *
   * @param expected the events of the live topic that were acknowledged before it began
   */
  record Backup(ByteArrayOutputStream archive, Map<String, Ledger.Position> expected) {}

  Backups(Deployment deployment, Ledger ledger) {
    this.deployment = deployment;
    this.ledger = ledger;
  }

  /**
   * Downloads a backup into {@code archive}. Any thread may call this.
   *
   * @throws IOException if the server reports a failure, or the response is cut off
   */
  Backup download(Api node, String query, ByteArrayOutputStream archive)
      throws IOException, InterruptedException {
    Map<String, Ledger.Position> expected = ledger.acknowledged(Workload.LIVE_TOPIC);
    node.download("/cluster/" + Deployment.CLUSTER + "/backup" + query, archive, Await.TIMEOUT);
    String tail =
        archive
            .toString(StandardCharsets.ISO_8859_1)
            .substring(Math.max(0, archive.size() - TAIL_BYTES));
    if (tail.contains(FAILURE_FILE)) {
      throw new IOException(tail.substring(tail.indexOf(FAILURE_FILE)).replace("\0", ""));
    }
    return new Backup(archive, expected);
  }

  /** Takes a backup and verifies it. The query is empty, or begins with a question mark. */
  void takeAndVerify(String query) throws IOException, InterruptedException {
    verify(
        deployment.await(
            "a backup succeeds", node -> download(node, query, new ByteArrayOutputStream())));
  }

  void verify(Backup backup) throws IOException, InterruptedException {
    String topic = deployment.await("the backup is restored", node -> restore(node, backup));
    ledger.verify(deployment, topic, backup.expected());
  }

  /** Uses a new name for each attempt, because one without a response may have succeeded. */
  private String restore(Api node, Backup backup) throws IOException, InterruptedException {
    String topic = "restored-" + restoreCount++;
    node.post(
            "/restore?topics=" + Workload.LIVE_TOPIC + "&as=" + topic,
            "application/x-tar",
            backup.archive().toByteArray())
        .expect(201);
    return topic;
  }
}
