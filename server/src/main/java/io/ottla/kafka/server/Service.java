package io.ottla.kafka.server;

import io.ottla.service.Services;

/** The parts of a server that all its connections share. Thread-safe. */
record Service(
    KafkaServer.Config config,
    ApiTable apis,
    Services useCases,
    ConnectionQuotas watch,
    KafkaCounts counts) {}
