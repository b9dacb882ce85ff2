/**
 * Builds, compresses, validates and decodes record batches in the Kafka v2 format. Used on both the
 * write and the read path. This package opens no files, except that codecs load native libraries.
 * Builders are not thread-safe. {@link io.ottla.storage.record.DecodedSize} states the limits of a
 * batch, and {@link io.ottla.storage.record.BatchPart} those of what a reader holds.
 */
@NullMarked
package io.ottla.storage.record;

import org.jspecify.annotations.NullMarked;
