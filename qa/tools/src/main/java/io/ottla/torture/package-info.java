/**
 * Fault injection tool that verifies that no acknowledged event is lost, duplicated, moved or
 * changed. It starts its own server, and accesses it only through HTTP, the Kafka protocol, process
 * control and files. The main thread injects the faults, and each client runs on its own thread.
 */
@NullMarked
package io.ottla.torture;

import org.jspecify.annotations.NullMarked;
