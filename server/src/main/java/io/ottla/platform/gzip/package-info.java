/** Compresses and decompresses whole gzip members. Any package may use it, on any thread. */
@NullMarked
package io.ottla.platform.gzip;

import org.jspecify.annotations.NullMarked;
