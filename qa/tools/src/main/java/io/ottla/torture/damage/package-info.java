/**
 * Corrupts or deletes a server's files, and verifies how the server behaves when started on them.
 * Uses only the file system and plain HTTP. Called from the fault injection thread.
 */
@NullMarked
package io.ottla.torture.damage;

import org.jspecify.annotations.NullMarked;
