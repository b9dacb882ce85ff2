/**
 * SASL authentication for Kafka clients, which either send a token (PLAIN, OAUTHBEARER) or prove
 * possession of one (SCRAM).
 */
@NullMarked
package io.ottla.kafka.sasl;

import org.jspecify.annotations.NullMarked;
