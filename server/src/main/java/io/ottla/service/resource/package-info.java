/**
 * Describes topics, queues and webhooks, and their changes, by the field names of the HTTP API. Any
 * service may use it, from any thread.
 */
@NullMarked
package io.ottla.service.resource;

import org.jspecify.annotations.NullMarked;
