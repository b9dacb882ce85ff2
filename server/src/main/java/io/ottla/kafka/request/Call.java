package io.ottla.kafka.request;

import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One request of Kafka's protocol. Used by the thread of its connection.
 *
 * @param <T> the generated class of the request
 * @param version the version of the request, which is also that of the answer
 * @param body the parsed request. Byte fields are parts of the received frame, which is not reused
 * @param seat the broker that the client has asked
 */
public record Call<T extends ApiMessage>(
    short version, T body, ListenerBroker seat, Client client) {
  /** The use cases of the deployment. */
  public Services useCases() {
    return client.useCases();
  }

  /** The rights of the caller, which use cases take as an argument. */
  public Permissions rights() {
    return client.principal().permissions();
  }
}
