/** The handler of {@code /search}, which finds events of a topic. Used by the table of routes. */
@NullMarked
package io.ottla.http.search;

import org.jspecify.annotations.NullMarked;
