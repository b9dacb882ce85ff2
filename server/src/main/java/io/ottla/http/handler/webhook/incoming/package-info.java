/**
 * The routes that manage incoming webhooks and receive their requests. Called by the dispatcher, on
 * the connection's thread.
 */
@NullMarked
package io.ottla.http.handler.webhook.incoming;

import org.jspecify.annotations.NullMarked;
