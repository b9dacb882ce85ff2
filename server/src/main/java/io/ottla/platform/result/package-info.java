/**
 * Results of service calls: either a value or a {@link io.ottla.platform.result.ServiceError} with
 * an error code. Any package may use this one; it depends on no other.
 */
@NullMarked
package io.ottla.platform.result;

import org.jspecify.annotations.NullMarked;
