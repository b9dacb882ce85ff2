/**
 * The use cases that create, describe, keep alive and delete consumers and groups. Called by {@code
 * http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.consumer;

import org.jspecify.annotations.NullMarked;
