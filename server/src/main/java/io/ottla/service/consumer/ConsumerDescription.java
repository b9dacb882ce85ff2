package io.ottla.service.consumer;

import java.util.Optional;

/**
 * A consumer as its users see it. Immutable.
 *
 * @param settings the subscription; empty if the consumer never joined its group or was removed
 *     from it
 * @param active whether the consumer's session is alive
 */
public record ConsumerDescription(
    String cluster,
    long createdAtMs,
    Optional<ConsumerSettings> settings,
    boolean active,
    ConsumerMembership membership) {}
