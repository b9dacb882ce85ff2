/** The routes of queues, their workers and webhooks. They run on the thread of the request. */
@NullMarked
package io.ottla.http.queue;

import org.jspecify.annotations.NullMarked;
