/**
 * The body of a request: its framing, its encodings and the memory that it may take. One thread
 * reads a body as its bytes arrive.
 */
@NullMarked
package io.ottla.http.wire.body;

import org.jspecify.annotations.NullMarked;
