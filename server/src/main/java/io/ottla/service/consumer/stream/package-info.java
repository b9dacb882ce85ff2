/**
 * Event streams for a consumer or a single partition, delivered in chunks of bounded size. Called
 * by {@code http} on the thread that writes the response.
 *
 * <p>A consumer's stream sends three heartbeats per session timeout. After its client has
 * disconnected, the member stays in the group for five seconds, so that the client can resume with
 * its last cursor or {@code Last-Event-ID}. If a browser reconnects while there is no leader, it
 * gets a stream that reports the problem and ends, because an HTTP error status would stop it from
 * reconnecting.
 *
 * <p>A chunk has 128 KiB by default, up to 1 MiB on request, and always at least one event. A
 * lagging stream does not linger, as that would halve its catch-up rate.
 */
@NullMarked
package io.ottla.service.consumer.stream;

import org.jspecify.annotations.NullMarked;
