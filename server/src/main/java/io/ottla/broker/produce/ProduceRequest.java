package io.ottla.broker.produce;

import io.ottla.broker.append.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A request to append events to one topic. All events are checked before any is appended.
 *
 * @param events at least one, in input order
 * @param producer if empty, a retry appends the events again
 */
public record ProduceRequest(
    Optional<String> cluster,
    String topic,
    List<Event> events,
    Duration timeout,
    Optional<ProducerSequence> producer) {}
