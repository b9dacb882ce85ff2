/**
 * The judgement of a replica's journal before the replica may vote, and the mending of damage in
 * place. A broker's notes of what its replicas have acked are here, too. This package uses Ratis'
 * files, but never its server. Called by {@code replication}: judging and mending on the thread
 * that starts a broker, notes from any thread.
 */
@NullMarked
package io.ottla.replication.journal;

import org.jspecify.annotations.NullMarked;
