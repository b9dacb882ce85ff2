/**
 * The routes for backups: one streams a backup of a cluster, and one restores topics from it. They
 * only turn requests into calls and bytes into bytes.
 */
@NullMarked
package io.ottla.http.handler.backup;

import org.jspecify.annotations.NullMarked;
