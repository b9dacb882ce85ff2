/** The routes of queues, their workers and webhooks. They run on the thread of the request. */
@NullMarked
package io.ottla.http.handler.queue;

import org.jspecify.annotations.NullMarked;
