/**
 * Rejections of requests: a {@link io.ottla.platform.result.ServiceException} carries a {@link
 * io.ottla.platform.result.ServiceError} with an error code. Also pages of lists, and the plans of
 * destructive changes. Any package may use this one; it depends on no other.
 */
@NullMarked
package io.ottla.platform.result;

import org.jspecify.annotations.NullMarked;
