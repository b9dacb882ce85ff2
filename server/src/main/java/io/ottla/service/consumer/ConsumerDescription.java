package io.ottla.service.consumer;

import io.ottla.security.authorization.Owner;
import java.util.Optional;

/**
 * The user-facing description of a consumer. Immutable.
 *
 * @param settings the subscription; empty if the consumer never joined its group or was removed
 *     from it
 * @param active whether the consumer has an unexpired session
 */
public record ConsumerDescription(
    String cluster,
    long createdAtMs,
    Optional<ConsumerSettings> settings,
    boolean active,
    ConsumerMembership membership,
    Owner owner) {}
