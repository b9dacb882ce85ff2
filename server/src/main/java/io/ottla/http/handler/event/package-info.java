/**
 * The handlers of {@code /events}, through which events come in and go out. Used by the table of
 * routes.
 */
@NullMarked
package io.ottla.http.handler.event;

import org.jspecify.annotations.NullMarked;
