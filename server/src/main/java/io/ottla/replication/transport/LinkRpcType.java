package io.ottla.replication.transport;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Plugs the links of a {@link ClusterNetwork} into Ratis as a transport. Ratis instantiates this
 * class by name and passes the network as a parameter, which isolates clusters from each other.
 * Stateless.
 */
public final class LinkRpcType implements RpcType {
  private static final String NETWORK_KEY = "ottla.network";

  /** Returns the Ratis parameters that attach a server to the given network. */
  public static Parameters parameters(ClusterNetwork network) {
    Parameters parameters = new Parameters();
    parameters.put(NETWORK_KEY, network, ClusterNetwork.class);
    return parameters;
  }

  @Override
  public String name() {
    return "LINKS";
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(this, parameters.getNonNull(NETWORK_KEY, ClusterNetwork.class));
  }

  private record Factory(LinkRpcType type, ClusterNetwork network) implements ServerFactory {
    @Override
    public RpcType getRpcType() {
      return type;
    }

    @Override
    public RaftServerRpc newRaftServerRpc(RaftServer server) {
      return new LinkRpc(type, network, server);
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState leaderState, FollowerInfo follower) {
      LinkRpc localEndpoint = (LinkRpc) division.getRaftServer().getServerRpc();
      return new StopAndWaitAppender(localEndpoint, division, leaderState, follower);
    }
  }
}
