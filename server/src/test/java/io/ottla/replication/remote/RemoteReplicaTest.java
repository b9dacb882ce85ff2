package io.ottla.replication.remote;

import static org.awaitility.Awaitility.await;

import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.transport.ReplicaLink.Lane;
import io.ottla.testkit.HangTimeout;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Test;

class RemoteReplicaTest {
  private static final Duration TIMEOUT = HangTimeout.DURATION;

  /** Otherwise, the next entry of a quiescent group would fail and wait for a backoff. */
  @Test
  void linkClosesWhenItsUnusedConnectionIsLost() throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (PeerServer server = PeerServer.start(address, Optional.empty());
        PeerClient client = new PeerClient(server::address, Optional.empty(), "follower")) {
      server.register("follower", () -> _ -> BrokerRpc.APPEND.frame(new byte[0]));
      var link = new RemoteReplica(client, RaftGroupId.randomId(), TIMEOUT, () -> {}, () -> true);
      var request = AppendEntriesRequestProto.newBuilder().addEntries(LogEntryProto.newBuilder());
      link.append(request.build(), 0, Lane.ENTRIES).get();

      server.unregisterAndDisconnect("follower");

      await().until(() -> !link.isOpen());
    }
  }
}
