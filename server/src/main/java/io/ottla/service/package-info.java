/**
 * The operations that Ottla offers to clients, independent of the wire protocol. The HTTP and Kafka
 * handlers obtain them from {@link io.ottla.service.Services}. Only this package, {@code admin} and
 * {@code monitoring} may use {@code cluster.runtime}; the others work through {@code cluster.api}
 * and {@code cluster.serving}.
 */
@NullMarked
package io.ottla.service;

import org.jspecify.annotations.NullMarked;
