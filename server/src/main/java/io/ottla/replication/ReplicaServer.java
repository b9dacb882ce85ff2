package io.ottla.replication;

import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.Divisions;
import io.ottla.replication.journal.JournalSyncer;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.LinkRpc;
import io.ottla.replication.transport.LinkRpcType;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.RaftSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps a broker's Ratis server, and adds and removes its replicas. Thread-safe. */
final class ReplicaServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaServer.class);

  private final RaftBrokerConfig config;
  private final RaftServer server;
  private final LeadershipTransfer transfer;
  private final Map<RaftGroupId, GroupReplica> startingReplicas;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();

  private ReplicaServer(
      RaftBrokerConfig config, RaftServer server, Map<RaftGroupId, GroupReplica> startingReplicas) {
    this.config = config;
    this.server = server;
    this.startingReplicas = startingReplicas;
    this.transfer = new LeadershipTransfer(server, config.network());
  }

  /**
   * Starts a server with no replicas.
   *
   * @param onError called with a reason and the cause when a Ratis thread terminates with an {@code
   *     Error}
   */
  static ReplicaServer start(RaftBrokerConfig config, BiConsumer<String, Throwable> onError)
      throws IOException {
    Path raftDirectory = ReplicaFiles.raft(config.directory());
    config.disk().createDirectories(raftDirectory);
    // While being built, a Ratis server loads every group in its storage directory. Replicas must
    // be validated first, so build it with a placeholder and set the real directory afterwards.
    RaftProperties properties =
        RaftSettings.properties(config.settings(), config.directory().resolve("no-raft-yet"));
    if (!config.network().isMultiNode()) {
      // Members in the same process pause together, so no other leader can have been elected.
      RaftSettings.ignoreProcessPauses(properties);
    }
    Map<RaftGroupId, GroupReplica> startingReplicas = new ConcurrentHashMap<>();
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(config.network().peerId(config.brokerId()))
            .setProperties(properties)
            .setParameters(LinkRpcType.parameters(config.network()))
            .setStateMachineRegistry(startingReplicas::get)
            .setThreadGroup(new RatisThreadGroup(config.brokerId(), onError))
            .build();
    RaftSettings.setStorage(properties, raftDirectory);
    RaftSettings.setStepDownWait(properties, config.settings());
    server.start();
    return new ReplicaServer(config, server, startingReplicas);
  }

  LeadershipTransfer transfer() {
    return transfer;
  }

  /**
   * Adds a replica, which then participates in its group. Closes the replica if it cannot be added.
   */
  void add(GroupReplica replica) throws IOException {
    RaftGroup group = config.network().raftGroup(replica.spec());
    ReplicaFiles files = new ReplicaFiles(config.directory(), replica.spec());
    boolean needsFormat = !config.disk().exists(files.raftGroup());
    startingReplicas.put(group.getGroupId(), replica);
    try {
      execute(
          GroupManagementRequest.newAdd(
              clientId, server.getId(), callId.incrementAndGet(), group, needsFormat));
      if (needsFormat) {
        // Ratis fsyncs files but not the directories that contain them.
        JournalSyncer.syncDirectories(config.disk(), files.journal());
      }
      rpc().open(group.getGroupId(), replica);
    } catch (IOException e) {
      replica.expectClose();
      replica.close();
      throw e;
    } finally {
      startingReplicas.remove(group.getGroupId());
    }
  }

  /**
   * Closes a replica without deleting its files, and returns the last entry that it may have acked.
   */
  TermIndex remove(GroupReplica replica) throws IOException {
    RaftGroupId group = RaftGroupId.valueOf(replica.spec().id());
    rpc().close(group);
    TermIndex journalEnd = replica.division().getRaftLog().getLastEntryTermIndex();
    Divisions.closeAll(List.of(replica.division()));
    execute(
        GroupManagementRequest.newRemove(
            clientId, server.getId(), callId.incrementAndGet(), group, false, false));
    return journalEnd == null ? TermIndex.INITIAL_VALUE : journalEnd;
  }

  private void execute(GroupManagementRequest request) throws IOException {
    try {
      RaftClientReply reply = server.groupManagementAsync(request).get();
      if (!reply.isSuccess()) {
        throw new IOException(
            "group management request rejected: " + request, reply.getException());
      }
    } catch (ExecutionException e) {
      throw new IOException("group management request failed: " + request, e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("group management request interrupted: " + request, e);
    }
  }

  void leaveNetwork() {
    rpc().close();
  }

  private LinkRpc rpc() {
    return (LinkRpc) server.getServerRpc();
  }

  /** Closes the replicas in parallel, then the server. */
  @Override
  public void close() {
    List<RaftServer.Division> divisions = new ArrayList<>();
    try {
      for (RaftGroupId group : server.getGroupIds()) {
        divisions.add(server.getDivision(group));
      }
    } catch (IOException e) {
      LOG.warn("failed to close replicas in parallel: {}", config.logField(), e);
    }
    Divisions.closeAll(divisions);
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("failed to close Ratis server: {}", config.logField(), e);
    }
  }

  /**
   * Handles uncaught exceptions in the threads that Ratis starts for one broker. Thread-safe.
   *
   * <p>An {@code Error} may leave a replica in an inconsistent state, so it fails the broker. Other
   * exceptions are only logged. They are expected when a replica closes, because Ratis closes the
   * journal without waiting for the leader thread that reads it. If a thread terminates while its
   * replica is still running, the replica stalls, which {@link StallMonitor} detects.
   */
  private static final class RatisThreadGroup extends ThreadGroup {

    private final BiConsumer<String, Throwable> onError;

    /**
     * Creates the thread group for a broker.
     *
     * @param onError called with a reason and the cause when a thread terminates with an {@code
     *     Error}
     */
    RatisThreadGroup(int brokerId, BiConsumer<String, Throwable> onError) {
      super("ottla-ratis-" + brokerId);
      this.onError = onError;
    }

    @Override
    public void uncaughtException(Thread thread, Throwable e) {
      if (e instanceof Error) {
        onError.accept("thread " + thread.getName() + " terminated with an error", e);
      } else {
        LOG.info("Ratis thread terminated with an exception: thread={}", thread.getName(), e);
      }
    }
  }
}
