package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The feature level of a deployment, which determines the data formats that it may write.
 * Immutable.
 *
 * @param level the current level
 * @param availableLevel the highest level that all nodes are known to support
 * @param nodes the nodes, sorted by id
 * @param json the JSON returned by the server
 */
record Features(int level, int availableLevel, List<NodeSupport> nodes, String json) {
  /**
   * What one node supports.
   *
   * @param id the node id
   * @param version the node's version of Ottla; null while it is unreachable
   * @param maxLevel the highest level that the node supports; null while it is unreachable
   */
  record NodeSupport(int id, @Nullable String version, @Nullable Integer maxLevel) {
    static NodeSupport of(Fields fields) {
      return new NodeSupport(
          fields.integer("id"),
          fields.optionalText("version"),
          fields.optionalInteger("max_level"));
    }
  }

  static Features of(Fields fields) {
    return new Features(
        fields.integer("level"),
        fields.integer("available_level"),
        fields.objects("nodes", NodeSupport::of),
        fields.json());
  }
}
