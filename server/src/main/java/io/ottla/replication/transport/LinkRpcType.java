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
 * The transport between brokers, over the links of a {@link ClusterNetwork}. Ratis creates it by
 * its class name and gets the network as a parameter, so that two clusters never meet. Stateless.
 */
public final class LinkRpcType implements RpcType {
  private static final String NETWORK = "ottla.network";

  public static Parameters parameters(ClusterNetwork network) {
    Parameters parameters = new Parameters();
    parameters.put(NETWORK, network, ClusterNetwork.class);
    return parameters;
  }

  @Override
  public String name() {
    return "LINKS";
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(this, parameters.getNonNull(NETWORK, ClusterNetwork.class));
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
      LinkRpc own = (LinkRpc) division.getRaftServer().getServerRpc();
      return new StopAndWaitAppender(own, division, leaderState, follower);
    }
  }
}
