/**
 * Groups of Kafka's classic protocol: members join and sync, and one of them shares out the
 * partitions. Decides like the coordinator of Ottla's own groups, over the same records. Has no
 * clock and no threads.
 */
@NullMarked
package io.ottla.state.group.classic;

import org.jspecify.annotations.NullMarked;
