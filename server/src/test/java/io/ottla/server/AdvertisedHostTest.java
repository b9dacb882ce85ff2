package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertisedHostTest {
  private static AdvertisedHost server(String listening, String peer, String names) {
    return new AdvertisedHost(
        listening,
        Optional.ofNullable(peer),
        Optional.ofNullable(names).map(text -> new HostNames(List.of(text.split(" ")))));
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0,   ,         shop localhost,           shop",
    "::,        ,         localhost ::1 *.a.org b,  b",
    "0.0.0.0,   ,         localhost 127.0.0.1,      localhost",
    "10.0.0.5,  ,         shop 10.0.0.5,            10.0.0.5",
    "10.0.0.5,  ,         localhost shop,           shop",
    "127.0.0.1, ,         shop localhost,           localhost",
    "10.0.0.5,  ,         ,                         10.0.0.5",
    "0.0.0.0,   10.0.0.2, 10.0.0.1 10.0.0.2,        10.0.0.2",
    "0.0.0.0,   N2.a.org, *.a.org,                  N2.a.org",
    "::1,       ,         0:0:0:0:0:0:0:1,          ::1"
  })
  void clientsAreSentToAHostThatTheCertificateCovers(
      String listening, String peer, String names, String expected) throws IOException {
    AdvertisedHost host = server(listening, peer, names);

    assertThat(host.choose()).isEqualTo(expected);
    assertThat(host.warning(expected)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0,  10.0.0.2,  node1",
    "0.0.0.0,  n.b.a.org, *.a.org",
    "0.0.0.0,  a.org,     *.a.org",
    "0.0.0.0,  ,          *.a.org",
    "10.0.0.5, ,          localhost"
  })
  void withoutSuchAHostTheWarningNamesBothSidesAndTheSetting(
      String listening, String peer, String name) throws IOException {
    AdvertisedHost host = server(listening, peer, name);

    assertThat(host.warning(host.choose()).orElseThrow())
        .contains("sent to " + host.choose(), "[" + name + "]", "kafka_advertised");
  }
}
