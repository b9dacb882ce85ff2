/**
 * Webhooks: queues whose worker is the server. It sends their events by the Standard Webhooks
 * specification 1.0.0. Each webhook has one virtual thread, and each request another.
 */
@NullMarked
package io.ottla.service.webhook;

import org.jspecify.annotations.NullMarked;
