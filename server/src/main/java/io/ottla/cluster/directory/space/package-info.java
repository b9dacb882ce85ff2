/**
 * Disk space monitoring, the free space reserve, and detection of resource shortages that stop a
 * broker. One thread per cluster polls the disks, and any thread may read the results.
 */
@NullMarked
package io.ottla.cluster.directory.space;

import org.jspecify.annotations.NullMarked;
