/**
 * The handlers of {@code /offset}, which commit offsets and describe the progress of consumers.
 * Used by the table of routes.
 */
@NullMarked
package io.ottla.http.offset;

import org.jspecify.annotations.NullMarked;
