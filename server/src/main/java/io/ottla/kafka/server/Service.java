package io.ottla.kafka.server;

import io.ottla.access.right.Rights;
import io.ottla.broker.UseCases;
import java.util.function.Function;

/**
 * The parts of a server that all its connections share. Thread-safe.
 *
 * @param useCases returns the use cases as a caller with some rights may use them
 */
record Service(
    KafkaServer.Config config,
    ApiTable apis,
    Function<Rights, UseCases> useCases,
    ConnectionWatch watch,
    KafkaCounts counts) {}
