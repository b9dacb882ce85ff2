/**
 * The history of a topic, which the cluster metadata stores. All types are immutable, and any
 * thread may use them.
 */
@NullMarked
package io.ottla.storage.topic;

import org.jspecify.annotations.NullMarked;
