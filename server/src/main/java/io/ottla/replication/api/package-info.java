/**
 * A replicated group as its users see it: its members, the state that they replicate, and the
 * outcomes of submitted entries. Checkpoints, their files and the settings are here, too. This
 * package uses a few value types of Ratis, but never its server.
 */
@NullMarked
package io.ottla.replication.api;

import org.jspecify.annotations.NullMarked;
