package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingHandshakesTest {
  private static final int LIMIT = 4;
  private static final String PEER = "10.0.0.1";

  private long nowNanos;
  private final PendingHandshakes handshakes = new PendingHandshakes(LIMIT, () -> nowNanos);

  private static Socket from(String address) {
    return new Socket() {
      @Override
      public InetAddress getInetAddress() {
        return InetAddress.ofLiteral(address);
      }
    };
  }

  private Socket begin(String address) {
    Socket socket = from(address);
    assertThat(handshakes.tryBegin(socket)).isTrue();
    return socket;
  }

  @Test
  void floodFromOneNetworkEvictsOnlyItsOwnOldestConnections() {
    Socket newPeer = begin(PEER);
    List<Socket> hostile = new ArrayList<>();

    for (int i = 0; i < 20; i++) {
      hostile.add(begin("2001:db8::" + i));
    }

    assertThat(hostile).filteredOn(socket -> !socket.isClosed()).isEqualTo(hostile.subList(17, 20));
    assertThat(handshakes.tryFinish(hostile.getFirst())).isFalse();
    assertThat(handshakes.tryFinish(newPeer)).isTrue();
  }

  @Test
  void floodFromManyAddressesEvictsNoConnectionOfAPeer() {
    assertThat(handshakes.tryFinish(begin(PEER))).isTrue();
    List<Socket> ofPeer = List.of(begin(PEER), begin(PEER));
    nowNanos += PendingHandshakes.GRACE_PERIOD.toNanos();

    for (int i = 0; i < 20; i++) {
      begin("192.0.2." + i);
    }

    assertThat(ofPeer).noneMatch(Socket::isClosed);
  }

  @Test
  void connectionsOfAPeerEvictEachOtherOnlyAfterTheGracePeriod() {
    assertThat(handshakes.tryFinish(begin(PEER))).isTrue();
    List<Socket> burst = List.of(begin(PEER), begin(PEER), begin(PEER), begin(PEER));
    assertThat(handshakes.tryBegin(from(PEER))).isFalse();

    nowNanos += PendingHandshakes.GRACE_PERIOD.toNanos();
    begin(PEER);

    assertThat(burst).filteredOn(Socket::isClosed).containsExactly(burst.getFirst());
  }

  @Test
  void addressIsAStrangerAgainOnceItsEstablishedConnectionsHaveClosed() {
    Socket established = begin(PEER);
    assertThat(handshakes.tryFinish(established)).isTrue();
    List<Socket> burst = List.of(begin(PEER), begin(PEER), begin(PEER), begin(PEER));

    handshakes.onClose(established, /* wasEstablished= */ true);
    begin(PEER);

    assertThat(burst.getFirst().isClosed()).isTrue();
  }
}
