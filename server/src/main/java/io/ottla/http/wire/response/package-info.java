/**
 * Writes buffered and streamed responses, and times out clients that send or read too slowly.
 *
 * <p>Each write must end within 30 s, or the connection is closed. Streams, and responses over 128
 * KiB, are written 64 KiB at a time.
 */
@NullMarked
package io.ottla.http.wire.response;

import org.jspecify.annotations.NullMarked;
