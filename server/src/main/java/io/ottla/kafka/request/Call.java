package io.ottla.kafka.request;

import io.ottla.platform.memory.MemoryReservation;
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
 * @param memory for what a handler retains in addition to the request, until the response is sent
 */
public record Call<T extends ApiMessage>(
    short version, T body, ListenerBroker broker, Client client, MemoryReservation memory) {
  /** Creates a call that did not arrive over a connection, and so has no memory limit. */
  public Call(short version, T body, ListenerBroker broker, Client client) {
    this(version, body, broker, client, MemoryReservation.unbounded());
  }

  /** Returns the deployment's services. */
  public Services services() {
    return client.services();
  }

  /** Returns the principal's permissions, to be passed to services. */
  public Permissions permissions() {
    return client.principal().permissions();
  }
}
