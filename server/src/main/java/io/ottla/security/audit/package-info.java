/**
 * The audit log of administrative changes and denied requests. The listeners of both protocols and
 * the services may write to it, from any thread.
 */
@NullMarked
package io.ottla.security.audit;

import org.jspecify.annotations.NullMarked;
