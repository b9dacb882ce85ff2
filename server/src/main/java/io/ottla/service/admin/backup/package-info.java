/**
 * Online backup of a cluster, and restore of topics from a backup. Backups are read and written on
 * the request's thread.
 */
@NullMarked
package io.ottla.service.admin.backup;

import org.jspecify.annotations.NullMarked;
