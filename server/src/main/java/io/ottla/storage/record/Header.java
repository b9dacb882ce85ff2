package io.ottla.storage.record;

import org.jspecify.annotations.Nullable;

/**
 * One header of a record. Names may repeat within a record; their order is kept.
 *
 * @param value null is a distinct value, as in Kafka; not copied, must not be changed
 */
@SuppressWarnings("ArrayRecordComponent")
public record Header(String name, byte @Nullable [] value) {}
