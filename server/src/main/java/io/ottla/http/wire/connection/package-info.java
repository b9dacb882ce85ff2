/**
 * A client's connection and its requests in flight, as the rest of {@code http} sees them. The
 * types hide the differences between HTTP/1.x, HTTP/2 and connections that another node forwards.
 *
 * <p>A stream or long poll ends when its client disconnects: Jetty reports a reset HTTP/2 stream,
 * and {@code DisconnectDetector} watches an HTTP/1.x connection.
 */
@NullMarked
package io.ottla.http.wire.connection;

import org.jspecify.annotations.NullMarked;
