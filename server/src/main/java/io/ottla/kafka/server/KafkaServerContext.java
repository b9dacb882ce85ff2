package io.ottla.kafka.server;

import io.ottla.service.Services;

/** The components shared by all connections of a {@link KafkaServer}. Thread-safe. */
record KafkaServerContext(
    KafkaServer.Config config,
    ApiTable apis,
    Services services,
    ConnectionQuotas connectionQuotas,
    KafkaCounts counts) {}
