package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Shows that a Ratis group may never elect another leader if its leader is lost during {@code
 * setConfiguration}. This is why voters move with their directories (decision 72). If an upgrade of
 * Ratis makes these cases elect a leader, reconsider that decision.
 *
 * <p>The servers A to D use Ratis' own appender, and call each other directly. A is the leader. It
 * is lost after its joint configuration entry has reached some followers. The three survivors are a
 * majority of both configurations, and are restarted if they shut themselves down.
 */
@Tag("soak")
@Execution(ExecutionMode.CONCURRENT)
class JointConsensusTest {
  /** Amounts to at least 30 rounds of voting, with up to two delivered requests each. */
  private static final int MAX_VOTE_REQUESTS = 60;

  private static final String LEADER = "A";
  private static final List<String> SURVIVORS = List.of("B", "C", "D");

  @TempDir private Path directory;

  private final RaftGroupId group = RaftGroupId.randomId();
  private final Map<RaftPeerId, RaftServer> servers = new ConcurrentHashMap<>();
  private final AtomicInteger voteRequests = new AtomicInteger();
  private volatile List<RaftPeerId> reachedFollowers = List.of();
  private volatile boolean hasSentJointEntry;
  private volatile boolean isLeaderLost;

  @ParameterizedTest(name = "{0} (listeners: {1}) to {2}, entry on [{3}]: elects a leader: {4}")
  @CsvSource({
    // Controls.
    "ABC,  '', ABD,  '',  true",
    "ABC,  '', ABCD, '',  true",
    "ABCD, '', ABD,  BD,  true",
    // D's vote is needed, but it does not vote until a leader has told it that it is a member.
    "ABC,  '', ABD,  BC,  false",
    "ABC,  '', ABCD, BC,  false",
    "ABC,  D,  ABCD, BCD, false",
    // C's vote is needed and its log is the longest, but it shuts down instead of campaigning.
    "ABCD, '', ABD,  C,   false"
  })
  void lossOfLeaderCanPreventAllElections(
      String before, String listeners, String after, String reached, boolean electsLeader)
      throws IOException {
    reachedFollowers = peers(reached, "").stream().map(RaftPeer::getId).toList();
    for (String name : List.of("D", "C", "B", LEADER)) {
      boolean isMember = (before + listeners).contains(name);
      start(name, isMember ? peers(before + listeners, listeners) : List.of());
    }
    eventually(() -> division(LEADER).getInfo().isLeaderReady());
    for (String name : names(before + listeners)) {
      eventually(() -> division(name).getInfo().getLastAppliedIndex() >= 0);
    }

    setConfiguration(before, listeners, after);
    eventually(() -> hasSentJointEntry);
    for (String name : names(reached)) {
      eventually(() -> !division(name).getRaftConf().getPreviousPeers().isEmpty());
    }
    isLeaderLost = true;
    eventually(() -> {
      restartClosedSurvivors();
      return hasNewLeader() || voteRequests.get() >= MAX_VOTE_REQUESTS;
    });

    assertThat(hasNewLeader()).isEqualTo(electsLeader);
  }

  @AfterEach
  void close() throws IOException {
    for (RaftServer server : servers.values()) {
      server.close();
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    Awaitility.await().until(condition);
  }

  private static List<String> names(String letters) {
    return letters.chars().mapToObj(Character::toString).toList();
  }

  private RaftPeerId id(String name) {
    return RaftPeerId.valueOf(name + "-" + group);
  }

  private List<RaftPeer> peers(String members, String listeners) {
    return names(members).stream()
        .map(name ->
            RaftPeer.newBuilder()
                .setId(id(name))
                .setStartupRole(
                    listeners.contains(name) ? RaftPeerRole.LISTENER : RaftPeerRole.FOLLOWER)
                .build())
        .toList();
  }

  private RaftServer.Division division(String name) throws IOException {
    return server(id(name)).getDivision(group);
  }

  private RaftServer server(RaftPeerId id) throws IOException {
    RaftServer server = servers.get(id);
    if (server == null) {
      throw new IOException(id + " is not running");
    }
    return server;
  }

  private void start(String name, List<RaftPeer> members) throws IOException {
    RaftProperties properties = new RaftProperties();
    properties.set(RaftConfigKeys.Rpc.TYPE_KEY, DirectRpcType.class.getName());
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.resolve(name).toFile()));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.ONE_KB);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    if (name.equals(LEADER)) {
      // The leader must not step down before it is lost, even on a busy machine.
      RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.ONE_MINUTE);
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
          properties, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    }
    Parameters parameters = new Parameters();
    parameters.put(DirectRpcType.TEST_KEY, this, JointConsensusTest.class);
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(id(name))
            .setGroup(RaftGroup.valueOf(group, members))
            .setOption(StartupOption.RECOVER)
            .setProperties(properties)
            .setParameters(parameters)
            .setStateMachine(new BaseStateMachine())
            .build();
    server.start();
    servers.put(id(name), server);
  }

  private void setConfiguration(String before, String listeners, String after) throws IOException {
    var arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(peers(before, ""))
            .setListenersInCurrentConf(peers(listeners, listeners))
            .setServersInNewConf(peers(after, ""))
            .build();
    var _ =
        server(id(LEADER))
            .setConfigurationAsync(
                new SetConfigurationRequest(ClientId.randomId(), id(LEADER), group, 1, arguments));
  }

  private void restartClosedSurvivors() throws IOException {
    for (String name : SURVIVORS) {
      if (division(name).getInfo().getLifeCycleState() == LifeCycle.State.CLOSED) {
        server(id(name)).close();
        start(name, List.of());
      }
    }
  }

  private boolean hasNewLeader() throws IOException {
    for (String name : SURVIVORS) {
      if (division(name).getInfo().isLeader()) {
        return true;
      }
    }
    return false;
  }

  /** The transport, which Ratis instantiates by name. */
  public static final class DirectRpcType implements RpcType {
    private static final String TEST_KEY = "test";

    @Override
    public String name() {
      return "DIRECT";
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
      JointConsensusTest test = parameters.getNonNull(TEST_KEY, JointConsensusTest.class);
      return new ServerFactory() {
        @Override
        public RpcType getRpcType() {
          return DirectRpcType.this;
        }

        @Override
        public RaftServerRpc newRaftServerRpc(RaftServer server) {
          return test.new DirectRpc(server);
        }
      };
    }
  }

  private final class DirectRpc implements RaftServerRpc {
    private final RaftServer sender;

    DirectRpc(RaftServer sender) {
      this.sender = sender;
    }

    private boolean isFirstLeader() {
      return sender.getId().equals(id(LEADER));
    }

    private RaftServer connect(RaftPeerId receiver) throws IOException {
      // Until the leader is lost, only it may send. Afterwards, only the others may.
      if (isFirstLeader() == isLeaderLost || receiver.equals(id(LEADER))) {
        throw new IOException("no connection");
      }
      return server(receiver);
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
      RaftServer voter = connect(RaftPeerId.valueOf(request.getServerRequest().getReplyId()));
      if (isLeaderLost) {
        voteRequests.incrementAndGet();
      }
      return voter.requestVote(request);
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
        throws IOException {
      RaftServer follower = connect(RaftPeerId.valueOf(request.getServerRequest().getReplyId()));
      if (request.getEntriesList().stream()
          .anyMatch(entry -> entry.getConfigurationEntry().getOldPeersCount() > 0)) {
        hasSentJointEntry = true;
      }
      boolean isJoint =
          isFirstLeader() && !division(LEADER).getRaftConf().getPreviousPeers().isEmpty();
      if (!isJoint) {
        return follower.appendEntries(request);
      }
      if (reachedFollowers.contains(follower.getId())) {
        follower.appendEntries(request);
      }
      throw new IOException("the leader is lost before it receives a reply");
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
        throws IOException {
      throw new IOException("there are no snapshots");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(
        StartLeaderElectionRequestProto request) throws IOException {
      throw new IOException("leadership is not transferred");
    }

    @Override
    public RpcType getRpcType() {
      return new DirectRpcType();
    }

    @Override
    public @Nullable InetSocketAddress getInetSocketAddress() {
      return null;
    }

    @Override
    public void start() {}

    @Override
    public void close() {}

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {}

    @Override
    public void handleException(RaftPeerId peer, Exception exception, boolean reconnect) {}
  }
}
