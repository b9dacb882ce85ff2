/**
 * Record batches in Kafka's format, version 2: built, compressed, checked and read. This package
 * uses no files, except that codecs load native libraries. Writers and readers call it; a builder
 * has one owner at a time.
 */
@NullMarked
package io.ottla.storage.record;

import org.jspecify.annotations.NullMarked;
