/**
 * Answers of use cases: a value or a {@link io.ottla.platform.result.ServiceError} with a code.
 * Every other package may use this one; it depends on none of them.
 */
@NullMarked
package io.ottla.platform.result;

import org.jspecify.annotations.NullMarked;
