/**
 * Parsers and writers for events and request fields: {@code POST /events} bodies, upload lines, and
 * events in responses. Handlers call these classes on the request thread.
 */
@NullMarked
package io.ottla.http.codec;

import org.jspecify.annotations.NullMarked;
