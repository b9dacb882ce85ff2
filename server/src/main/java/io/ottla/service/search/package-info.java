/**
 * Searches the events of a topic without an index, newest first. A search goes on from request to
 * request by a cursor, and the server keeps no state of it. Called by {@code http} on its virtual
 * threads.
 */
@NullMarked
package io.ottla.service.search;

import org.jspecify.annotations.NullMarked;
