package io.ottla.kafka.server;

import io.ottla.broker.UseCases;

/** The parts of a server that all its connections share. Thread-safe. */
record Service(
    KafkaServer.Config config,
    ApiTable apis,
    UseCases useCases,
    ConnectionWatch watch,
    KafkaCounts counts) {}
