/**
 * The SQL view of a cluster's state: one SQLite file per broker. It is written with a delay, and
 * the system never reads it. One thread projects to it, the cluster's catalog writer.
 */
@NullMarked
package io.ottla.storage.catalog;

import org.jspecify.annotations.NullMarked;
