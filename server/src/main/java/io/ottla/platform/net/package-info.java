/**
 * Binds the sockets that the HTTP and Kafka listeners have in common. It runs on the caller's
 * thread, and depends on no other package.
 */
@NullMarked
package io.ottla.platform.net;

import org.jspecify.annotations.NullMarked;
