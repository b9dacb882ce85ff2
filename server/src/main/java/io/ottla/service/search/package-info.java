/**
 * Searches a topic's events by scanning the log, newest first. Only a fixed key has an index.
 * Searches are paginated with a cursor, so the server keeps no state between requests. Called by
 * the {@code http} package on its virtual threads.
 */
@NullMarked
package io.ottla.service.search;

import org.jspecify.annotations.NullMarked;
