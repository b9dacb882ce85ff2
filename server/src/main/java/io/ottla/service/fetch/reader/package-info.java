/**
 * Reads records out of partitions. Each batch is decoded once and shared by its readers, and
 * records are collected into answers of bounded size. Used by {@code fetch}, {@code poll} and
 * {@code stream}; runs on the readers' threads.
 */
@NullMarked
package io.ottla.service.fetch.reader;

import org.jspecify.annotations.NullMarked;
