/** Writes buffered and streamed responses, and times out clients that send or read too slowly. */
@NullMarked
package io.ottla.http.wire.response;

import org.jspecify.annotations.NullMarked;
