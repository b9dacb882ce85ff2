/**
 * The use cases of an administrator. They create, describe, alter and delete clusters and topics,
 * and they stop and start brokers. Called by {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.admin;

import org.jspecify.annotations.NullMarked;
