/** The routes of tokens. */
@NullMarked
package io.ottla.http.token;

import org.jspecify.annotations.NullMarked;
