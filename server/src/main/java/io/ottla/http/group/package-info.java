/** The handlers of {@code /group}. Used by the table of routes. */
@NullMarked
package io.ottla.http.group;

import org.jspecify.annotations.NullMarked;
