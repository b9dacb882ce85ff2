package io.ottla.kafka.request;

import io.ottla.security.authentication.Principal;
import io.ottla.service.Services;
import java.net.InetAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The sender of a request, and its per-connection state. Used by the connection's thread.
 *
 * @param id the client id from the request header; may be empty, and is not authenticated
 * @param principal the principal authenticated on the connection
 * @param oldestBatches tracks the order of the batches received on the connection
 * @param rejectedBatches tracks the batches that the client must retry; used when responses are
 *     written
 * @param sessions the share sessions that the connection holds; thread-safe
 */
public record Client(
    String id,
    InetAddress address,
    Principal principal,
    Services services,
    OldestBatchTracker oldestBatches,
    RejectedBatchTracker rejectedBatches,
    Set<ConnectionSession> sessions) {
  /** A session that ends when the connection that holds it closes. Thread-safe. */
  public interface ConnectionSession {
    /** Returns the session's memory, as a number of remembered partitions. */
    int sizeInPartitions();

    /** Ends the session and releases its resources. */
    void end();
  }

  /** Creates a client with no batch history and no share session. */
  public Client(String id, InetAddress address, Principal principal, Services services) {
    this(
        id,
        address,
        principal,
        services,
        new OldestBatchTracker(),
        new RejectedBatchTracker(),
        ConcurrentHashMap.newKeySet());
  }
}
