/**
 * Data formats and local files: record batches, segments, partition logs, object stores and the SQL
 * catalog. Independent of replication.
 */
@NullMarked
package io.ottla.storage;

import org.jspecify.annotations.NullMarked;
