package io.ottla.storage.record;

import org.jspecify.annotations.Nullable;

/**
 * A record header. A record may have several headers with the same name, and their order is
 * preserved.
 *
 * @param value the value; null is distinct from empty, as in Kafka. It is not copied and must not
 *     be modified
 */
@SuppressWarnings("ArrayRecordComponent")
public record Header(String name, byte @Nullable [] value) {}
