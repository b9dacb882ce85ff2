/**
 * The objects that make up a cluster's backup in a bucket: their keys, their formats, and how a
 * restore point is found and read. Used by backup, restore and tiered storage, and needs no running
 * cluster. Calls block on the object store, so they must not run on an apply thread.
 */
@NullMarked
package io.ottla.cluster.backup.archive;

import org.jspecify.annotations.NullMarked;
