/**
 * Translates HTTP requests into service calls, and their results into responses. {@link
 * io.ottla.http.server.HttpServer} is the listener, and {@link io.ottla.http.server.Dispatcher}
 * looks up each request's handler in the route table. The handlers are in the subpackages. Used
 * only by {@code server}. Each request runs on a virtual thread.
 *
 * <p>Parsers, handlers and services reject a request by throwing {@link
 * io.ottla.platform.result.ServiceException}. The dispatcher translates it into a {@link
 * io.ottla.http.problem.Problem}. Only streams and uploads catch it to report it themselves,
 * because they have already sent or committed events.
 *
 * <p>Request bodies are usually JSON. Their {@code Content-Type} may be JSON, absent, or the
 * default of {@code curl -d}.
 */
@NullMarked
package io.ottla.http;

import org.jspecify.annotations.NullMarked;
