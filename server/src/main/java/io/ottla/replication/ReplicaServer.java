package io.ottla.replication;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.JournalNames;
import io.ottla.replication.replica.DivisionClose;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.LinkRpc;
import io.ottla.replication.transport.LinkRpcType;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.RaftSettings;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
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
import org.apache.ratis.util.JvmPauseMonitor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's Ratis server, to which replicas are added and from which they are removed.
 * Thread-safe.
 */
final class ReplicaServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaServer.class);

  private static final long WAKE_EVERY_MILLIS = 2;

  private final RaftBrokerConfig config;
  private final RaftServer server;
  private final LeadershipTransfer transfer;
  private final Map<RaftGroupId, GroupReplica> starting;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();

  private ReplicaServer(
      RaftBrokerConfig config, RaftServer server, Map<RaftGroupId, GroupReplica> starting) {
    this.config = config;
    this.server = server;
    this.starting = starting;
    this.transfer = new LeadershipTransfer(server, config.network());
  }

  /**
   * Starts the server without any replica.
   *
   * @param onError called with a reason and the error when one of Ratis' threads ends with an
   *     {@code Error}
   */
  static ReplicaServer start(RaftBrokerConfig config, BiConsumer<String, Throwable> onError)
      throws IOException {
    Path raft = ReplicaFiles.raft(config.directory());
    config.disk().createDirectories(raft);
    // While it is built, a Ratis server adds every group that it finds in its storage directory. We
    // must judge the replicas first, so the server learns its real directory only afterwards.
    RaftProperties properties =
        RaftSettings.properties(config.settings(), config.directory().resolve("no-raft-yet"));
    Map<RaftGroupId, GroupReplica> starting = new ConcurrentHashMap<>();
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(config.network().peerId(config.brokerId()))
            .setProperties(properties)
            .setParameters(LinkRpcType.parameters(config.network()))
            .setStateMachineRegistry(starting::get)
            .setThreadGroup(new EngineThreads(config.brokerId(), onError))
            .build();
    RaftSettings.setStorage(properties, raft);
    server.start();
    if (config.network().activity() != IdleTracker.ALWAYS_ACTIVE) {
      stopPauseMonitor(server);
    }
    return new ReplicaServer(config, server, starting);
  }

  /**
   * Stops the thread with which Ratis deposes its leaders after a pause of the process. In one
   * process, all members pause together, so nobody else was elected. Ratis has no setting for this.
   */
  private static void stopPauseMonitor(RaftServer server) {
    try {
      Field monitor = server.getClass().getDeclaredField("pauseMonitor");
      monitor.setAccessible(true);
      ((JvmPauseMonitor) monitor.get(server)).stop();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis has no pauseMonitor to stop", e);
    }
  }

  LeadershipTransfer transfer() {
    return transfer;
  }

  /** Adds a replica, which takes part from now on. Closes the replica if it cannot be added. */
  void add(GroupReplica replica) throws IOException {
    RaftGroup group = config.network().raftGroup(replica.spec());
    ReplicaFiles files = new ReplicaFiles(config.directory(), replica.spec());
    boolean format = !config.disk().exists(files.raftGroup());
    starting.put(group.getGroupId(), replica);
    try {
      manage(
          GroupManagementRequest.newAdd(
              clientId, server.getId(), callId.incrementAndGet(), group, format));
      if (format) {
        // Ratis forces files, but never the names of their directories.
        JournalNames.forcePlace(config.disk(), files.journal());
      }
      rpc().open(group.getGroupId(), replica);
    } catch (IOException e) {
      replica.expectClose();
      replica.close();
      throw e;
    } finally {
      starting.remove(group.getGroupId());
    }
  }

  /**
   * Closes a replica but keeps its files. Returns the last entry that the replica can have acked.
   */
  TermIndex remove(GroupReplica replica) throws IOException {
    RaftGroupId group = RaftGroupId.valueOf(replica.spec().id());
    rpc().close(group);
    TermIndex journalEnd = replica.division().getRaftLog().getLastEntryTermIndex();
    awaitClosed(List.of(DivisionClose.start(replica.division())));
    manage(
        GroupManagementRequest.newRemove(
            clientId, server.getId(), callId.incrementAndGet(), group, false, false));
    return journalEnd == null ? TermIndex.INITIAL_VALUE : journalEnd;
  }

  private void manage(GroupManagementRequest request) throws IOException {
    try {
      RaftClientReply reply = server.groupManagementAsync(request).get();
      if (!reply.isSuccess()) {
        throw new IOException("refused: " + request, reply.getException());
      }
    } catch (ExecutionException e) {
      throw new IOException("failed: " + request, e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted: " + request, e);
    }
  }

  void leaveNetwork() {
    rpc().close();
  }

  private LinkRpc rpc() {
    return (LinkRpc) server.getServerRpc();
  }

  /**
   * Closes the replicas side by side, and then the server. Ratis would close them one after the
   * other, and each would wait up to a second for its journal's thread. So those threads are woken,
   * too.
   */
  @Override
  public void close() {
    List<DivisionClose> closing = new ArrayList<>();
    try {
      for (RaftGroupId group : server.getGroupIds()) {
        closing.add(DivisionClose.start(server.getDivision(group)));
      }
    } catch (IOException e) {
      LOG.warn("replicas did not close side by side: broker={}", config.brokerId(), e);
    }
    awaitClosed(closing);
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("server did not close cleanly: broker={}", config.brokerId(), e);
    }
  }

  /** Waits until these replicas are closed, and helps them out of Ratis' dead-locks. */
  private static void awaitClosed(List<DivisionClose> closing) {
    List<DivisionClose> left = new ArrayList<>(closing);
    Uninterruptibles.await(
        () -> {
          while (!left.isEmpty()) {
            left.forEach(DivisionClose::help);
            left.removeIf(DivisionClose::isDone);
            TimeUnit.MILLISECONDS.sleep(WAKE_EVERY_MILLIS);
          }
        });
  }

  /**
   * The group of all threads that Ratis starts for one broker. It decides what an exception means
   * that such a thread ends with. Thread-safe.
   *
   * <p>After an {@code Error}, the thread may have left its replica between two steps, so the
   * broker fails. Any other exception is only logged. It is normal when a replica closes: Ratis
   * does not wait for a leader's thread before it closes the journal which that thread reads. If a
   * thread ends while its replica still runs, the replica stands still, and {@link StallMonitor}
   * notices.
   */
  private static final class EngineThreads extends ThreadGroup {

    private final BiConsumer<String, Throwable> onError;

    /**
     * @param onError called with a reason and the error when a thread ends with an {@code Error}
     */
    EngineThreads(int brokerId, BiConsumer<String, Throwable> onError) {
      super("ottla-engine-" + brokerId);
      this.onError = onError;
    }

    @Override
    public void uncaughtException(Thread thread, Throwable e) {
      if (e instanceof Error) {
        onError.accept("thread " + thread.getName() + " ended", e);
      } else {
        LOG.info("a thread of the engine ended: thread={}", thread.getName(), e);
      }
    }
  }
}
