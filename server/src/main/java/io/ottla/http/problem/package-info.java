/**
 * Problem documents (RFC 9457), which tell refusals and errors over HTTP. Every other package of
 * this layer may use them.
 */
@NullMarked
package io.ottla.http.problem;

import org.jspecify.annotations.NullMarked;
