/**
 * Webhook delivery. A webhook is a queue that the server itself consumes, posting each event to an
 * endpoint according to the Standard Webhooks specification 1.0.0. Uses a virtual thread per
 * request, a second one while it writes a large body, and one per webhook while it takes events.
 *
 * <p>Each request is logged by the entry that acknowledges its event ({@code DataGroupAttempts}).
 * Under a maximum in flight, a sender may lease more only while it holds all leases of the webhook,
 * so the maximum also holds across a change of leader. Circuit breakers are not replicated, because
 * losing one costs only a few requests.
 */
@NullMarked
package io.ottla.service.webhook;

import org.jspecify.annotations.NullMarked;
