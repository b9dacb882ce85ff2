/** The handler of {@code /history}. Used by the table of routes. */
@NullMarked
package io.ottla.http.history;

import org.jspecify.annotations.NullMarked;
