/** Routes for queues and their workers. Handlers run on the request's thread. */
@NullMarked
package io.ottla.http.handler.queue;

import org.jspecify.annotations.NullMarked;
