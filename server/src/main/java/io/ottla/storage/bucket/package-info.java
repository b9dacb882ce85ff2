/**
 * Access to the object store that holds backups and offloaded segments: a directory or an S3
 * bucket. This package knows nothing about the contents of objects. Calls block, so the threads
 * that publish or apply entries must not make them.
 */
@NullMarked
package io.ottla.storage.bucket;

import org.jspecify.annotations.NullMarked;
