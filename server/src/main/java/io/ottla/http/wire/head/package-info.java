/**
 * The head of a request: its target, its headers, and the media types and hosts that it names. The
 * connection's thread reads the head before a handler is chosen.
 */
@NullMarked
package io.ottla.http.wire.head;

import org.jspecify.annotations.NullMarked;
