/**
 * Translates HTTP requests into calls of use cases, and their results into answers. The listener is
 * {@link io.ottla.http.server.HttpServer}. For each request, {@link
 * io.ottla.http.server.Dispatcher} finds the handler in a table of routes. Each kind of request has
 * one small handler class, in the packages below this one. Used by {@code server} only. Runs on
 * Helidon's virtual threads, one per connection, which is one per request.
 *
 * <p>Most bodies are JSON. Their {@code Content-Type} may say so, be absent, or be what {@code curl
 * -d} sends by default.
 */
@NullMarked
package io.ottla.http;

import org.jspecify.annotations.NullMarked;
