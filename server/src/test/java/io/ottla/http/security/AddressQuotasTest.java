package io.ottla.http.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressQuotasTest {
  private static final SocketAddress CLIENT = client("127.0.0.1", 1);
  private static final SocketAddress SAME_CLIENT = client("127.0.0.1", 2);
  private static final SocketAddress OTHER_CLIENT = client("127.0.0.2", 1);

  private static SocketAddress client(String address, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }

  private static AddressQuotas within(AddressLimit limit) {
    return new AddressQuotas("too_many_connections", "connections", limit);
  }

  @Test
  void eachAddressHasItsOwnLimitWhateverThePort() {
    AddressQuotas addresses = within(AddressLimit.of(1, List.of()));

    assertThat(addresses.enter(CLIENT)).isTrue();
    assertThat(addresses.enter(SAME_CLIENT)).isFalse();
    assertThat(addresses.enter(OTHER_CLIENT)).isTrue();

    addresses.leave(CLIENT);
    assertThat(addresses.enter(SAME_CLIENT)).isTrue();
  }

  @Test
  void allAddressesOfAnIpv6NetworkShareALimit() {
    AddressQuotas addresses = within(AddressLimit.of(1, List.of()));

    assertThat(addresses.enter(client("2001:db8:0:1::1", 1))).isTrue();
    assertThat(addresses.enter(client("2001:db8:0:1::2", 1))).isFalse();
    assertThat(addresses.enter(client("2001:db8:0:2::1", 1))).isTrue();
  }

  @Test
  void byDefaultAnotherMachineHasHalfAndThisOneHasAll() {
    AddressQuotas addresses = within(AddressLimit.halfOf(2, List.of()));

    assertThat(addresses.enter(client("10.0.0.1", 1))).isTrue();
    assertThat(addresses.enter(client("10.0.0.1", 2))).isFalse();
    assertThat(addresses.enter(client("10.0.0.2", 1))).isTrue();
    assertThat(addresses.enter(CLIENT)).isTrue();
    assertThat(addresses.enter(SAME_CLIENT)).isTrue();
  }

  @Test
  void aProxyHasNoLimit() {
    InetAddress proxy = InetAddress.ofLiteral("2001:db8::7");
    AddressQuotas addresses = within(AddressLimit.of(1, List.of(proxy)));

    assertThat(addresses.enter(new InetSocketAddress(proxy, 1))).isTrue();
    assertThat(addresses.enter(new InetSocketAddress(proxy, 2))).isTrue();
    assertThat(addresses.enter(client("2001:db8::8", 1))).isTrue();
    assertThat(addresses.enter(client("2001:db8::8", 2))).isFalse();
  }

  @Test
  void aClientWithoutAnAddressIsLetIn() {
    AddressQuotas addresses = within(AddressLimit.of(1, List.of()));
    SocketAddress socket = UnixDomainSocketAddress.of("socket");

    assertThat(addresses.enter(socket)).isTrue();
    assertThat(addresses.enter(socket)).isTrue();
  }
}
