/**
 * Administrative services, which create, describe, alter and delete clusters and topics, and stop
 * and start brokers. Called by {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.admin;

import org.jspecify.annotations.NullMarked;
