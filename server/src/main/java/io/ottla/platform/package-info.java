/**
 * Building blocks for all other layers: background threads, disk access, HTTP requests, memory
 * limits, metrics, result types and the clock. Depends on no other layer.
 */
@NullMarked
package io.ottla.platform;

import org.jspecify.annotations.NullMarked;
