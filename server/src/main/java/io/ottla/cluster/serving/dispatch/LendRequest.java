package io.ottla.cluster.serving.dispatch;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.rpc.RpcRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A long poll with which a node lends waiting workers of all its queues to a data group's leader.
 * It ends when the leader has something to report, or when the session's next request arrives. It
 * must not be repeated. Immutable.
 *
 * @param node the id of the lending node
 * @param session a random id. Any failure ends the session
 * @param sequence counts the session's requests. Number 0 has no updates, ends the node's previous
 *     session, and is answered at once
 */
@JsonTypeName("lend_workers")
public record LendRequest(int node, long session, long sequence, List<PoolUpdate> updates)
    implements RpcRequest<LendRequest.LendResponse> {
  /**
   * The changes of one {@link WorkerPool}.
   *
   * @param subscription present in a session's first update of the pool
   * @param load the current {@link WorkerLoad}
   * @param recalled the ids of lent workers that the leader is to return
   */
  public record PoolUpdate(
      long pool,
      Optional<Subscription> subscription,
      boolean isClosed,
      boolean hasWorkers,
      double load,
      List<Loan> loans,
      List<Long> recalled) {}

  /**
   * Permits the leader to propose a worker's take until it has leased jobs.
   *
   * @param take the serialized command
   */
  public record Loan(long worker, ByteBuffer take) {}

  /** What has happened since the previous response. Responses may be processed in any order. */
  public record LendResponse(List<EndedLoan> ended, List<Demand> demands) {}

  /**
   * The end of a loan, which is reported once.
   *
   * @param take empty if the worker is returned, and has leased nothing
   */
  public record EndedLoan(long worker, Optional<ProposedTake> take) {}

  /** Asks a pool for workers for a number of jobs. Not repeated before the pool has lent one. */
  public record Demand(long pool, long jobs) {}
}
