/**
 * The audit log. A listener runs each request within an {@link
 * io.ottla.security.audit.AuditedRequest}, which knows the caller. A service describes what it does
 * with an {@link io.ottla.security.audit.AuditedOperation}, on the request's thread.
 */
@NullMarked
package io.ottla.security.audit;

import org.jspecify.annotations.NullMarked;
