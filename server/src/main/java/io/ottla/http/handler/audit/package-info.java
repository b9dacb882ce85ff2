/**
 * Who calls, and what callers have done: the routes for both, and the entries of the audit log that
 * are in memory. {@code http.server} adds the entries.
 */
@NullMarked
package io.ottla.http.handler.audit;

import org.jspecify.annotations.NullMarked;
