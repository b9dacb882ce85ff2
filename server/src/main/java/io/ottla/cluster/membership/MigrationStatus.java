package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.reassignment.BootstrapCopy;
import java.util.UUID;

/**
 * What a node says while a server with clusters becomes one of several nodes. Immutable.
 *
 * @param founds the deployment that this node will found with its clusters; {@link NodeFile#NONE}
 *     if it has none
 * @param copied the deployment for which this node has a complete and durable copy of its brokers;
 *     {@link NodeFile#NONE} if it has none
 * @param copiedAs the number that the node has in that deployment
 * @param percent how far a copy is that is not complete
 */
record MigrationStatus(UUID founds, UUID copied, int copiedAs, int percent) {
  /** What a node says that has no part in this. */
  static final MigrationStatus NONE = new MigrationStatus(NodeFile.NONE, NodeFile.NONE, 0, 0);

  boolean hasClusters() {
    return !founds.equals(NodeFile.NONE);
  }

  boolean hasCopy() {
    return !copied.equals(NodeFile.NONE);
  }

  boolean hasCopyFor(BootstrapCopy.Complete wanted) {
    return copied.equals(wanted.deployment()) && copiedAs == wanted.node();
  }
}
