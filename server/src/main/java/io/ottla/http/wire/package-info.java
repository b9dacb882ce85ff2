/**
 * HTTP/1.1 message framing: parses request headers and bodies, and writes responses. Independent of
 * routes and handlers.
 */
@NullMarked
package io.ottla.http.wire;

import org.jspecify.annotations.NullMarked;
