package io.ottla.kafka.request;

import io.ottla.kafka.wire.RequestBudget;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A Kafka request with its context. Used by the connection's thread.
 *
 * @param <T> the generated request class
 * @param version the API version of both the request and the response
 * @param body the parsed request. Byte fields are slices of the request frame, which is not reused
 * @param broker the broker that received the request
 * @param budget for what a handler allocates beyond one result per element of the request
 */
public record Call<T extends ApiMessage>(
    short version, T body, ListenerBroker broker, Client client, RequestBudget budget) {
  /** Returns the deployment's services. */
  public Services services() {
    return client.services();
  }

  /** Returns the principal's permissions, to be passed to services. */
  public Permissions permissions() {
    return client.principal().permissions();
  }
}
