/**
 * Corrupts or deletes a server's files, and verifies how the server behaves when started on them.
 * Uses only the file system and plain HTTP. Called from the fault injection thread.
 *
 * <p>Each case damages a copy of a small deployment, and requires this outcome:
 *
 * <ul>
 *   <li>If one of three brokers is damaged, also while a second has missed the last writes,
 *       recovery must be automatic within 60 s. All events and commits are then correct, the
 *       replicas' files are identical, and every partition is writable.
 *   <li>If two brokers are damaged, a read must return correct data or an explicit error, and never
 *       a silently shortened log.
 *   <li>If {@code deployment.json} or {@code cluster.json} is damaged, the data must be correct, or
 *       the startup must fail with a message that names the file.
 * </ul>
 */
@NullMarked
package io.ottla.torture.damage;

import org.jspecify.annotations.NullMarked;
