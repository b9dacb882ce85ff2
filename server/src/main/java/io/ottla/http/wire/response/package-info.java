/**
 * The way of an answer to its client, in one piece or as a stream. This package also deals with
 * clients that are slow to send or to receive.
 */
@NullMarked
package io.ottla.http.wire.response;

import org.jspecify.annotations.NullMarked;
