/**
 * Binary formats, which {@link io.ottla.platform.codec.RecordCodecs} derives from the declarations
 * of records. Any package may use them, on any thread.
 */
@NullMarked
package io.ottla.platform.codec;

import org.jspecify.annotations.NullMarked;
