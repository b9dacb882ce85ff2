/**
 * Problem details (RFC 9457), the format of HTTP error responses. Any package of the HTTP layer may
 * use them.
 */
@NullMarked
package io.ottla.http.problem;

import org.jspecify.annotations.NullMarked;
