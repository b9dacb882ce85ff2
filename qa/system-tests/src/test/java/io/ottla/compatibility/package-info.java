/**
 * Kafka's clients as judges: each runs as a process of its own against a server that is another
 * one.
 */
package io.ottla.compatibility;
