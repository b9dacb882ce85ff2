/** The handlers of {@code /health}. Used by the table of routes. */
@NullMarked
package io.ottla.http.health;

import org.jspecify.annotations.NullMarked;
