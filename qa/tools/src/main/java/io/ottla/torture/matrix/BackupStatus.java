package io.ottla.torture.matrix;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;

/**
 * What one node tells an operator about the backup. Immutable.
 *
 * @param entry the cluster's entry in {@code GET /backup}, which {@code ottla backup status} prints
 * @param alerts the metrics that raise an alert, and are not zero
 */
record BackupStatus(JsonNode entry, String durability, Set<String> alerts, double lagSeconds) {
  static final String FAILING = "ottla_backup_failing";
  static final String FENCED = "ottla_backup_fenced";
  static final String DAMAGED = "ottla_backup_damaged_objects";

  static BackupStatus read(Deployment deployment, int id) throws IOException, InterruptedException {
    JsonNode clusters = deployment.api(id).get("/backup").expect(200).required("clusters");
    if (clusters.size() != 1) {
      throw new IOException("expected one backup, but found " + clusters);
    }
    JsonNode cluster = deployment.api(id).get("/cluster/" + Deployment.CLUSTER).expect(200);
    Metrics metrics = deployment.metrics(id);
    Set<String> alerts = new TreeSet<>();
    for (String name : List.of(FAILING, FENCED, DAMAGED)) {
      if (metrics.sum(name) > 0) {
        alerts.add(name);
      }
    }
    return new BackupStatus(
        clusters.get(0),
        cluster.required("durability").asString(),
        alerts,
        metrics.sum("ottla_backup_lag_seconds"));
  }

  boolean hasState(String... anyOf) {
    return List.of(anyOf).contains(entry.required("state").asString());
  }

  /** Returns the error, or the empty string. */
  String error() {
    return entry.path("error").asString("");
  }

  /** Returns whether both the listing and the metric report this much lag. */
  boolean lagsAtLeast(Duration lag) {
    return entry.required("lag_ms").asLong() >= lag.toMillis() && lagSeconds >= lag.toSeconds();
  }

  /** Returns {@code TOPIC-PARTITION} for each damaged object, or "-" if it is not the only copy. */
  List<String> damagedPartitions() {
    return entry
        .required("damage")
        .valueStream()
        .map(damage ->
            damage.path("topic").asString("") + "-" + damage.path("partition").asString(""))
        .toList();
  }

  boolean isHealthy() {
    return hasState("active")
        && error().isEmpty()
        && alerts.isEmpty()
        && durability.contains("can be restored from the bucket");
  }
}
