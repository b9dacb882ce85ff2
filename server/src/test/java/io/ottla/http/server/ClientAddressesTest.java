package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientAddressesTest {
  private static final ClientAddresses ADDRESSES =
      new ClientAddresses(
          Set.of(InetAddress.ofLiteral("10.0.0.1"), InetAddress.ofLiteral("10.0.0.2")));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10.0.0.1  | ''                             | 10.0.0.1
          10.0.0.1  | 192.0.2.7                      | 192.0.2.7
          10.0.0.1  | 6.6.6.6, 192.0.2.7             | 192.0.2.7
          10.0.0.1  | 6.6.6.6, 192.0.2.7, 10.0.0.2   | 192.0.2.7
          10.0.0.1  | 6.6.6.6, 10.0.0.2, 192.0.2.7   | 192.0.2.7
          10.0.0.1  | 192.0.2.7:4711                 | 192.0.2.7
          10.0.0.1  | 2001:db8::1                    | 2001:db8::1
          10.0.0.1  | [2001:db8::1]:4711             | 2001:db8::1
          10.0.0.1  | 6.6.6.6, unknown               | 10.0.0.1
          10.0.0.1  | 6.6.6.6,                       | 10.0.0.1
          10.0.0.1  | localhost, 10.0.0.2            | 10.0.0.2
          192.0.2.7 | 6.6.6.6                        | 192.0.2.7
          """)
  void onlyEntriesOfListedProxiesAreUsed(String peer, String forwardedFor, String expected) {
    assertThat(ADDRESSES.find(InetAddress.ofLiteral(peer), forwardedFor))
        .isEqualTo(InetAddress.ofLiteral(expected));
  }
}
