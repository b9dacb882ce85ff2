/**
 * Requests and answers over HTTP, and the repetition of requests after failures that may pass. This
 * package is for the library itself: programs have no use for it, and it may change.
 */
@NullMarked
package io.ottla.client.wire;

import org.jspecify.annotations.NullMarked;
