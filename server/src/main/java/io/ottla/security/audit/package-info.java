/**
 * The audit log. A listener runs each request within an {@link
 * io.ottla.security.audit.AuditedRequest}, which knows the caller. A service describes what it does
 * with an {@link io.ottla.security.audit.AuditedOperation}, on the request's thread.
 *
 * <p>No entry is derived from the text of a request, so a secret in an unexpected place cannot
 * reach the log. The latest 1,000 entries of each of the four outcomes are also kept in memory. A
 * value has at most 1,000 characters, and a typical entry occupies 1 KiB.
 */
@NullMarked
package io.ottla.security.audit;

import org.jspecify.annotations.NullMarked;
