/**
 * Reading: {@link io.ottla.client.consumer.OttlaConsumer} as a member of a group, and {@link
 * io.ottla.client.consumer.OttlaReader} from any offset of a partition.
 */
@NullMarked
package io.ottla.client.consumer;

import org.jspecify.annotations.NullMarked;
