/**
 * The format of backups, with its writer and its reader. The server writes and restores backups
 * with them, and the command line checks backups without a server. Nothing here knows a cluster.
 */
@NullMarked
package io.ottla.storage.archive;

import org.jspecify.annotations.NullMarked;
