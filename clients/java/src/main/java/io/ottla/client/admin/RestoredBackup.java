package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The result of a restore. Immutable.
 *
 * @param cluster the name of the cluster that has the topics
 * @param topics the names of the restored topics
 * @param groups the number of consumer groups whose committed offsets were restored
 * @param leftOut the topics that had been deleted while the backup was made
 * @param missingQueues the queues and webhooks that the topics had, which a backup does not hold
 * @param json the server's own document
 */
public record RestoredBackup(
    String cluster,
    List<String> topics,
    long groups,
    List<String> leftOut,
    List<String> missingQueues,
    String json) {

  static RestoredBackup of(Fields fields) {
    return new RestoredBackup(
        fields.text("cluster"),
        fields.texts("topics"),
        fields.number("groups"),
        fields.texts("left_out"),
        fields.texts("missing_queues"),
        fields.json());
  }
}
