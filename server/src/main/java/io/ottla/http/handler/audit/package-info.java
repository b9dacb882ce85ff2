/** Routes that return the current principal and the recent entries of the audit log. */
@NullMarked
package io.ottla.http.handler.audit;

import org.jspecify.annotations.NullMarked;
