/** The handlers of {@code /consumer}. Used by the table of routes. */
@NullMarked
package io.ottla.http.consumer;

import org.jspecify.annotations.NullMarked;
