/**
 * Incoming webhooks: their definitions, the verification of requests, and request statistics.
 * Called by HTTP handlers and manifests, on the request's thread. There is no background task.
 */
@NullMarked
package io.ottla.service.webhook.incoming;

import org.jspecify.annotations.NullMarked;
