/**
 * The REST API of Confluent's Schema Registry, under {@code /registry/CLUSTER}. Its names and
 * status codes follow that API instead of Ottla's conventions. Runs on request threads.
 */
@NullMarked
package io.ottla.http.handler.registry;

import org.jspecify.annotations.NullMarked;
