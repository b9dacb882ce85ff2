/**
 * The backup archive format, with its writer and reader. The server uses it to create and restore
 * backups, and the CLI to verify them offline. This package does not depend on a running cluster.
 */
@NullMarked
package io.ottla.storage.archive;

import org.jspecify.annotations.NullMarked;
