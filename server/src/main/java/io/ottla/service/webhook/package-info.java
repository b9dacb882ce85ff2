/**
 * Webhook delivery. A webhook is a queue that the server itself consumes, posting each event to an
 * endpoint according to the Standard Webhooks specification 1.0.0. Uses two virtual threads per
 * request, and one per webhook while it takes events. See decision 90.
 */
@NullMarked
package io.ottla.service.webhook;

import org.jspecify.annotations.NullMarked;
