package io.ottla.kafka.server;

import io.ottla.service.Services;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.util.concurrent.Semaphore;

/** The components shared by all connections of a {@link KafkaServer}. Thread-safe. */
record KafkaServerContext(
    KafkaServer.Config config,
    ApiTable apis,
    Services services,
    ConnectionQuotas connectionQuotas,
    Semaphore largeSendBuffers,
    KafkaRequestMetrics metrics) {}
