/** A request of Kafka's protocol as its handler sees it, and what the handler answers. */
@NullMarked
package io.ottla.kafka.request;

import org.jspecify.annotations.NullMarked;
