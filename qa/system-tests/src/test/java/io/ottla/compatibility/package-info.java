/**
 * Compatibility tests against third-party Kafka clients and tools. The server and each client run
 * in separate processes.
 */
package io.ottla.compatibility;
