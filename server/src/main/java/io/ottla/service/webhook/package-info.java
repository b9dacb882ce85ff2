/**
 * Webhook delivery. A webhook is a queue that the server itself consumes, posting each event to an
 * endpoint according to the Standard Webhooks specification 1.0.0. Uses one virtual thread per
 * webhook and two per request.
 */
@NullMarked
package io.ottla.service.webhook;

import org.jspecify.annotations.NullMarked;
