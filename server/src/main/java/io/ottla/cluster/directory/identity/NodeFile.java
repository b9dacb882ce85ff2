package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The content of {@code node.json}, which identifies the node and deployment that own a data
 * directory. Immutable.
 *
 * @param version the file format version
 * @param revision incremented by each write; the copy with the highest revision is authoritative
 * @param uuid this node's UUID, generated when the file is created
 * @param deploymentId the deployment id, or {@link #ZERO_UUID} until the node belongs to one
 * @param nodes the UUIDs of all nodes, with node k at index k - 1; empty until the node belongs to
 *     a deployment
 * @param replaced the ids of the nodes that are replacements for lost nodes
 * @param joined whether this node, or the node it replaced, has participated in elections; if so,
 *     anything missing from its directory is treated as data loss
 * @param incarnations this directory's incarnations, and the observed incarnations of all nodes
 */
public record NodeFile(
    @JsonProperty("version") int version,
    @JsonProperty("revision") long revision,
    @JsonProperty("uuid") UUID uuid,
    @JsonProperty("deployment_id") UUID deploymentId,
    @JsonProperty("nodes") List<UUID> nodes,
    @JsonProperty("replaced") List<Integer> replaced,
    @JsonProperty("joined") boolean joined,
    @JsonProperty("incarnations") NodeIncarnations incarnations) {
  /** The deployment id of a node that does not belong to a deployment. */
  public static final UUID ZERO_UUID = new UUID(0, 0);

  public NodeFile {
    Objects.requireNonNull(uuid, "uuid");
    Objects.requireNonNull(deploymentId, "deploymentId");
    nodes = List.copyOf(nodes);
    replaced = List.copyOf(replaced);
    Objects.requireNonNull(incarnations, "incarnations");
  }

  /** Returns the file of a node that belongs to no deployment yet. */
  static NodeFile initial() {
    UUID uuid = UUID.randomUUID();
    return new NodeFile(
        FormatVersion.CURRENT,
        0,
        uuid,
        ZERO_UUID,
        List.of(),
        List.of(),
        false,
        NodeIncarnations.initial(uuid));
  }

  /** Returns whether the node belongs to a deployment. */
  public boolean hasDeployment() {
    return !deploymentId.equals(ZERO_UUID);
  }

  /** Returns the node id, starting at 1, or 0 if the node does not belong to a deployment yet. */
  public int id() {
    return nodes.indexOf(uuid) + 1;
  }

  /** Returns the ids of all nodes, in ascending order. */
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, nodes.size()).boxed().toList();
  }

  /** Returns the next revision, with this node as a member of the given deployment. */
  public NodeFile memberOf(UUID deployment, List<UUID> members, List<Integer> replacedIds) {
    boolean isReplacement = replacedIds.contains(members.indexOf(uuid) + 1);
    return new NodeFile(
        version,
        revision + 1,
        uuid,
        deployment,
        members,
        replacedIds,
        joined || isReplacement,
        incarnations);
  }

  /** Returns the next revision, marking this node as a participant in elections. */
  public NodeFile asJoined() {
    return new NodeFile(
        version, revision + 1, uuid, deploymentId, nodes, replaced, true, incarnations);
  }

  /** Returns the next revision with the given incarnations, or this file if they are unchanged. */
  public NodeFile withIncarnations(NodeIncarnations updated) {
    return updated.equals(incarnations)
        ? this
        : new NodeFile(version, revision + 1, uuid, deploymentId, nodes, replaced, joined, updated);
  }
}
