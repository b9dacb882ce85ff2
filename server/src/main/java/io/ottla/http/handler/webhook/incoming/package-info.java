/**
 * The routes that manage incoming webhooks and receive their requests. Called by the dispatcher, on
 * the request's thread.
 */
@NullMarked
package io.ottla.http.handler.webhook.incoming;

import org.jspecify.annotations.NullMarked;
