/** Routes for outgoing webhooks. Handlers run on the request's thread. */
@NullMarked
package io.ottla.http.handler.webhook;

import org.jspecify.annotations.NullMarked;
