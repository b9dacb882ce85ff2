/**
 * Backing up a running cluster, and restoring topics from a backup. Decision 0025 says what is in a
 * backup and why. The thread of the request reads and writes.
 */
@NullMarked
package io.ottla.service.admin.backup;

import org.jspecify.annotations.NullMarked;
