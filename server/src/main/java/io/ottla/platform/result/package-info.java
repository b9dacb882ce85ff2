/**
 * Rejections of requests: a {@link io.ottla.platform.result.ServiceException} carries a {@link
 * io.ottla.platform.result.ServiceError} with an error code. Also pages of lists, and the plans of
 * destructive changes. Any package may use this one; it depends on no other.
 *
 * <p>A service rejects a request by throwing {@code ServiceException}, which is unchecked and
 * carries a {@code ServiceError}. {@code Dispatcher} turns it into an HTTP problem, and {@code
 * KafkaConnection} into the API's error response. It is never logged as a bug, and {@code
 * AuditedOperation} records it. Whatever a request holds is released in a {@code finally} block.
 *
 * <p>A result is returned instead where the caller must tell outcomes apart: by state machines
 * ({@code CommandResult}, {@code MetadataResult}), for appends, which may have an unknown outcome,
 * and for errors per partition or item ({@code ServiceResult}). A failure of a disk or socket is an
 * {@code IOException}, and a bug an {@code IllegalStateException}.
 */
@NullMarked
package io.ottla.platform.result;

import org.jspecify.annotations.NullMarked;
