/**
 * Webhook delivery. A webhook is a queue that the server itself consumes, posting each event to an
 * endpoint according to the Standard Webhooks specification 1.0.0. Uses a virtual thread per
 * request, a second one while it writes a large body, and one per webhook while it takes events.
 */
@NullMarked
package io.ottla.service.webhook;

import org.jspecify.annotations.NullMarked;
