/**
 * Consumer groups as Kafka's clients use them: members that join and sync, commits by name, and
 * lists of groups. Each call waits on the caller's thread.
 */
@NullMarked
package io.ottla.service.consumer.kafka;

import org.jspecify.annotations.NullMarked;
