package io.ottla.kafka.request;

import io.ottla.security.authentication.Principal;
import io.ottla.service.Services;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The client that sends a request. Used by the thread of its connection.
 *
 * @param id the name that the client gives itself; may be empty, and says nothing about who it is
 * @param principal who has authenticated on the connection
 * @param batches what the connection has shown of the order of its batches
 * @param refusals the connection's batches that are to be sent again; used when answers are written
 * @param session the connection's share session; empty while it has none
 */
public record Client(
    String id,
    InetAddress address,
    Principal principal,
    Services useCases,
    OldestBatches batches,
    RefusedBatches refusals,
    AtomicReference<Optional<ConnectionSession>> session) {
  /** State that ends with its connection. */
  public interface ConnectionSession {
    void end();
  }

  /** Creates a client that has sent no batch. */
  public Client(String id, InetAddress address, Principal principal, Services useCases) {
    this(
        id,
        address,
        principal,
        useCases,
        new OldestBatches(),
        new RefusedBatches(),
        new AtomicReference<>(Optional.empty()));
  }
}
