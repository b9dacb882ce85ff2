/**
 * A self-checking demo that publishes real data, reads it back and crashes a broker along the way.
 * It is an ordinary client and shares no code with the server.
 *
 * <p>It checks correctness, never speed. Durations are only printed, every wait has the limit of
 * {@link io.ottla.demo.Wait}, and every step tolerates an election or a pause.
 */
@NullMarked
package io.ottla.demo;

import org.jspecify.annotations.NullMarked;
