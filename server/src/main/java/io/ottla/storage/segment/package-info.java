/**
 * Log segments: batch files, offset and time indexes, leader epochs and corruption detection. Used
 * by {@code storage.log}. Each segment has a single writer and any number of readers.
 */
@NullMarked
package io.ottla.storage.segment;

import org.jspecify.annotations.NullMarked;
