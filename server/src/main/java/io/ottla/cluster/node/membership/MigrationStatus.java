package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.node.reassignment.BootstrapCopy;
import java.util.UUID;

/**
 * Status that a node reports during a {@link SingleNodeMigration}. Immutable.
 *
 * @param proposedDeploymentId the deployment that this node will bootstrap from its existing
 *     clusters, or {@link NodeFile#ZERO_UUID} if it has no clusters
 * @param copiedDeploymentId the deployment for which this node has a complete and durable copy of
 *     its broker directories, or {@link NodeFile#ZERO_UUID}
 * @param copiedNodeNumber this node's number in that deployment
 * @param progressPercent progress of the copy, from 0 to 100
 */
record MigrationStatus(
    UUID proposedDeploymentId, UUID copiedDeploymentId, int copiedNodeNumber, int progressPercent) {
  /** Status of a node that is not involved in a migration. */
  static final MigrationStatus NONE =
      new MigrationStatus(NodeFile.ZERO_UUID, NodeFile.ZERO_UUID, 0, 0);

  boolean hasClusters() {
    return !proposedDeploymentId.equals(NodeFile.ZERO_UUID);
  }

  boolean hasCopy() {
    return !copiedDeploymentId.equals(NodeFile.ZERO_UUID);
  }

  boolean hasCopyFor(BootstrapCopy.CopyId copyId) {
    return copiedDeploymentId.equals(copyId.deploymentId()) && copiedNodeNumber == copyId.node();
  }
}
