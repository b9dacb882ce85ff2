package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * A planned or completed recovery of the controller quorum. Immutable.
 *
 * @param executed false for a dry run
 * @param survivors the ids of the reachable nodes
 * @param lost the ids of the unreachable nodes
 * @param voters the nodes of the new quorum, including a lost one if only two have survived
 * @param warnings what may be lost or remains to be repaired
 * @param json the JSON returned by the server
 */
record QuorumRecoveryReport(
    boolean executed,
    List<Integer> survivors,
    List<Integer> lost,
    List<Integer> voters,
    List<String> warnings,
    String json) {
  static QuorumRecoveryReport of(Fields fields) {
    return new QuorumRecoveryReport(
        fields.flag("executed"),
        fields.integers("survivors"),
        fields.integers("lost"),
        fields.integers("voters"),
        fields.texts("warnings"),
        fields.json());
  }
}
