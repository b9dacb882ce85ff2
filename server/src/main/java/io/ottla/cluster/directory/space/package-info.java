/**
 * The free space on the brokers' disks, the reserve that is kept, and the resources that a broker
 * may lack. One thread per cluster checks the disks; any thread may read the results.
 */
@NullMarked
package io.ottla.cluster.directory.space;

import org.jspecify.annotations.NullMarked;
