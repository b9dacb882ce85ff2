/** Admission: who sends a request, whether the caller may stay, and what one address may have. */
@NullMarked
package io.ottla.http.security;

import org.jspecify.annotations.NullMarked;
