/**
 * A self-checking demo that publishes real data, reads it back and crashes a broker along the way.
 * It is an ordinary client and shares no code with the server.
 */
@NullMarked
package io.ottla.demo;

import org.jspecify.annotations.NullMarked;
