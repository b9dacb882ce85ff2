package io.ottla.http.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ErrorCode;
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

  private static AddressQuotas newQuotas(AddressLimit limit) {
    return new AddressQuotas(ErrorCode.TOO_MANY_CONNECTIONS, "connections", limit);
  }

  @Test
  void limitAppliesPerAddressRegardlessOfPort() {
    AddressQuotas quotas = newQuotas(AddressLimit.of(1, List.of()));

    assertThat(quotas.tryAcquire(CLIENT)).isTrue();
    assertThat(quotas.tryAcquire(SAME_CLIENT)).isFalse();
    assertThat(quotas.tryAcquire(OTHER_CLIENT)).isTrue();

    quotas.release(CLIENT);
    assertThat(quotas.tryAcquire(SAME_CLIENT)).isTrue();
  }

  @Test
  void limitAppliesPerIpv6Subnet() {
    AddressQuotas quotas = newQuotas(AddressLimit.of(1, List.of()));

    assertThat(quotas.tryAcquire(client("2001:db8:0:1::1", 1))).isTrue();
    assertThat(quotas.tryAcquire(client("2001:db8:0:1::2", 1))).isFalse();
    assertThat(quotas.tryAcquire(client("2001:db8:0:2::1", 1))).isTrue();
  }

  @Test
  void defaultLimitIsHalfOfTotalAndExemptsLoopback() {
    AddressQuotas quotas = newQuotas(AddressLimit.halfOf(2, List.of()));

    assertThat(quotas.tryAcquire(client("10.0.0.1", 1))).isTrue();
    assertThat(quotas.tryAcquire(client("10.0.0.1", 2))).isFalse();
    assertThat(quotas.tryAcquire(client("10.0.0.2", 1))).isTrue();
    assertThat(quotas.tryAcquire(CLIENT)).isTrue();
    assertThat(quotas.tryAcquire(SAME_CLIENT)).isTrue();
  }

  @Test
  void proxyIsExemptFromLimit() {
    InetAddress proxy = InetAddress.ofLiteral("2001:db8::7");
    AddressQuotas quotas = newQuotas(AddressLimit.of(1, List.of(proxy)));

    assertThat(quotas.tryAcquire(new InetSocketAddress(proxy, 1))).isTrue();
    assertThat(quotas.tryAcquire(new InetSocketAddress(proxy, 2))).isTrue();
    assertThat(quotas.tryAcquire(client("2001:db8::8", 1))).isTrue();
    assertThat(quotas.tryAcquire(client("2001:db8::8", 2))).isFalse();
  }

  @Test
  void clientWithoutIpAddressIsExemptFromLimit() {
    AddressQuotas quotas = newQuotas(AddressLimit.of(1, List.of()));
    SocketAddress socket = UnixDomainSocketAddress.of("socket");

    assertThat(quotas.tryAcquire(socket)).isTrue();
    assertThat(quotas.tryAcquire(socket)).isTrue();
  }
}
