/**
 * The API of a replication group: membership, the replicated state machine, proposals and their
 * outcomes. Also contains checkpoints, their storage, and the replication settings. This package
 * uses a few Ratis value types but never the Ratis server.
 */
@NullMarked
package io.ottla.replication.api;

import org.jspecify.annotations.NullMarked;
