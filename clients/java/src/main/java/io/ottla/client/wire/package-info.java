/**
 * The HTTP transport, JSON encoding and retry backoff of the client. This package is internal to
 * the library and the CLI, which uses it from the class path. The module does not export it.
 */
@NullMarked
package io.ottla.client.wire;

import org.jspecify.annotations.NullMarked;
