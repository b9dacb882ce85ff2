package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;

/** JSON representation of a broker within a cluster description. */
record BrokerJson(
    int id,
    String host,
    int port,
    @JsonInclude(Include.NON_ABSENT) OptionalInt kafkaPort,
    String state,
    String directory,
    @JsonInclude(Include.NON_ABSENT) Optional<String> reason) {

  static BrokerJson of(BrokerDescription broker) {
    return new BrokerJson(
        broker.id(),
        broker.host(),
        broker.port(),
        broker.kafkaPort(),
        state(broker),
        broker.directory(),
        broker.reason());
  }

  static String state(BrokerDescription broker) {
    return broker.state().name().toLowerCase(Locale.ROOT);
  }
}
