/** The handlers of {@code /topic}. Used by the table of routes. */
@NullMarked
package io.ottla.http.topic;

import org.jspecify.annotations.NullMarked;
