/**
 * Routes that return the current principal and the audit log, and the in-memory buffer of recent
 * audit entries. The package {@code http.server} adds the entries.
 */
@NullMarked
package io.ottla.http.handler.audit;

import org.jspecify.annotations.NullMarked;
