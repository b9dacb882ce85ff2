package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertisedHostTest {
  private static AdvertisedHost advertisedHost(
      String bindHost, String peerHost, String certificateNames) {
    return new AdvertisedHost(
        bindHost,
        Optional.ofNullable(peerHost),
        Optional.ofNullable(certificateNames).map(text -> new HostNames(List.of(text.split(" ")))));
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
  void advertisesHostCoveredByCertificate(
      String bindHost, String peerHost, String certificateNames, String expected)
      throws IOException {
    AdvertisedHost host = advertisedHost(bindHost, peerHost, certificateNames);

    assertThat(host.choose()).isEqualTo(expected);
    assertThat(host.certificateWarning(expected)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0,  10.0.0.2,  node1",
    "0.0.0.0,  n.b.a.org, *.a.org",
    "0.0.0.0,  a.org,     *.a.org",
    "0.0.0.0,  ,          *.a.org",
    "10.0.0.5, ,          localhost"
  })
  void mismatchWarningNamesHostCertificateAndSetting(
      String bindHost, String peerHost, String certificateName) throws IOException {
    AdvertisedHost host = advertisedHost(bindHost, peerHost, certificateName);

    assertThat(host.certificateWarning(host.choose()).orElseThrow())
        .contains(
            "advertised host is " + host.choose(), "[" + certificateName + "]", "kafka.advertised");
  }
}
