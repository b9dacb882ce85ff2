/**
 * The HTTP transport, JSON encoding and retry backoff of the client. This package is internal to
 * the library and the CLI, and may change without notice.
 */
@NullMarked
package io.ottla.client.wire;

import org.jspecify.annotations.NullMarked;
