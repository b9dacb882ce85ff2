/**
 * The HTTP request handlers: one class per resource, with one method per route. A method parses the
 * request, calls a service with the principal's permissions, and builds the response, on the
 * request's thread. Larger features, such as events, queues and backups, have subpackages.
 */
@NullMarked
package io.ottla.http.handler;

import org.jspecify.annotations.NullMarked;
