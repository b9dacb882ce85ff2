/** The routes of schedules. Called by the router, on the request's thread. */
@NullMarked
package io.ottla.http.handler.schedule;

import org.jspecify.annotations.NullMarked;
