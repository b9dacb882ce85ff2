/**
 * Request bodies: blocking reads, decompression and memory accounting. A single thread reads each
 * body as it arrives.
 */
@NullMarked
package io.ottla.http.wire.body;

import org.jspecify.annotations.NullMarked;
