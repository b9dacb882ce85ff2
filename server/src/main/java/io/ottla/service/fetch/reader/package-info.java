/**
 * Reads and decodes records from partitions. Decoded batches are cached and shared between readers,
 * and records are collected into responses of bounded size. Used by {@code fetch}, {@code poll} and
 * {@code stream}, on the calling thread.
 */
@NullMarked
package io.ottla.service.fetch.reader;

import org.jspecify.annotations.NullMarked;
