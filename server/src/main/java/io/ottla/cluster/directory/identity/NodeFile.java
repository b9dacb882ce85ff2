package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The content of {@code node.json}, which says which node of which deployment a data directory
 * belongs to. Immutable.
 *
 * @param version the version of the file format
 * @param revision a number that grows with each write. Of two copies, the one with the higher
 *     revision is valid
 * @param uuid the node's own id, made with the file
 * @param deploymentId the deployment; {@link #NONE} before the node belongs to one
 * @param nodes the ids of all nodes; node k is element k - 1. Empty before the node belongs to a
 *     deployment
 * @param replaced the nodes that took the place of lost ones, by number
 * @param joined whether this node, or the one whose place it took, has taken part in elections.
 *     From then on, anything missing in its directory is lost
 * @param starts the starts of this directory, and those that were seen of all nodes
 */
public record NodeFile(
    @JsonProperty("version") int version,
    @JsonProperty("revision") long revision,
    @JsonProperty("uuid") UUID uuid,
    @JsonProperty("deployment_id") UUID deploymentId,
    @JsonProperty("nodes") List<UUID> nodes,
    @JsonProperty("replaced") List<Integer> replaced,
    @JsonProperty("joined") boolean joined,
    @JsonProperty("starts") NodeIncarnations starts) {
  /** The id of no deployment. */
  public static final UUID NONE = new UUID(0, 0);

  public NodeFile {
    Objects.requireNonNull(uuid, "uuid");
    Objects.requireNonNull(deploymentId, "deploymentId");
    nodes = List.copyOf(nodes);
    replaced = List.copyOf(replaced);
    Objects.requireNonNull(starts, "starts");
  }

  /** Returns the file of a node that belongs to no deployment yet. */
  static NodeFile fresh() {
    UUID uuid = UUID.randomUUID();
    return new NodeFile(
        ChecksummedJson.VERSION,
        0,
        uuid,
        NONE,
        List.of(),
        List.of(),
        false,
        NodeIncarnations.none(uuid));
  }

  /** Returns whether the node belongs to a deployment. */
  public boolean hasDeployment() {
    return !deploymentId.equals(NONE);
  }

  /** The node's number in its deployment, from 1; 0 before it belongs to one. */
  public int id() {
    return nodes.indexOf(uuid) + 1;
  }

  /** The numbers of all nodes. */
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, nodes.size()).boxed().toList();
  }

  /** Returns the file of this node as a member of a deployment. */
  public NodeFile memberOf(UUID deployment, List<UUID> all, List<Integer> inPlaceOfOthers) {
    boolean tookPlace = inPlaceOfOthers.contains(all.indexOf(uuid) + 1);
    return new NodeFile(
        version, revision + 1, uuid, deployment, all, inPlaceOfOthers, joined || tookPlace, starts);
  }

  /** Returns the file of this node once it takes part in elections. */
  public NodeFile asJoined() {
    return new NodeFile(version, revision + 1, uuid, deploymentId, nodes, replaced, true, starts);
  }

  /** Returns the file with other starts; this one if they are equal. */
  public NodeFile with(NodeIncarnations next) {
    return next.equals(starts)
        ? this
        : new NodeFile(version, revision + 1, uuid, deploymentId, nodes, replaced, joined, next);
  }
}
