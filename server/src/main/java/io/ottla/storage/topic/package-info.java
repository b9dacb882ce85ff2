/**
 * The history of a topic, which both the cluster metadata and backups store. All types are
 * immutable, and any thread may use them.
 */
@NullMarked
package io.ottla.storage.topic;

import org.jspecify.annotations.NullMarked;
