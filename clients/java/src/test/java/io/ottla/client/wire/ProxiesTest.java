package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxiesTest {
  private static String route(String url, Map<String, String> environment) {
    return Proxies.of(List.of(URI.create(url)), environment).describe(url).substring(url.length());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://events.example.org      | ''                        | true
          http://events.example.org      | *                         | false
          http://events.example.org      | other.org, EXAMPLE.org    | false
          http://events.example.org      | .example.org              | false
          http://events.example.org      | *.example.org             | false
          http://events.example.org      | ample.org,,               | true
          http://events.example.org      | example.org:80            | false
          http://events.example.org:8080 | example.org:80            | true
          http://10.1.2.3                | 10.1.2.3                  | false
          http://10.1.2.3                | 10.0.0.0/8                | false
          http://10.1.2.3                | 10.0.0.0/16 fd00::/8      | true
          http://[fd00::1]               | fd00::/8                  | false
          http://[fd00::1]:8080          | [fd00::1]:8080            | false
          http://[fd00::1]               | fd00::1                   | false
          http://localhost:8080          | ''                        | false
          http://127.0.0.2               | ''                        | false
          http://[::1]                   | ''                        | false
          """)
  void loopbackAndListedHostsAreReachedDirectly(String url, String noProxy, boolean isProxied) {
    assertThat(route(url, Map.of("HTTP_PROXY", "proxy:3128", "NO_PROXY", noProxy)))
        .isEqualTo(isProxied ? " through the proxy proxy:3128" : "");
  }

  @Test
  void variableOfTheSchemeAppliesAndLowerCaseComesFirst() {
    var environment =
        Map.of("http_proxy", "http://a", "HTTP_PROXY", "http://b", "HTTPS_PROXY", "http://c:1/");

    assertThat(route("http://events", environment)).endsWith(" a:80");
    assertThat(route("https://events", environment)).endsWith(" c:1");
    assertThat(route("https://events", Map.of("HTTP_PROXY", "http://b"))).isEmpty();
  }

  @Test
  void passwordIsDecodedAndOnlyUsedForTheProxy() {
    URI url = URI.create("https://events");
    URI local = URI.create("https://localhost");
    Proxies proxies =
        Proxies.of(List.of(url, local), Map.of("https_proxy", "http://ada:s%40cret@proxy:1"));

    assertThat(proxies.authorization(url)).isEqualTo("Basic YWRhOnNAY3JldA==");
    assertThat(proxies.authorization(local)).isNull();
    assertThat(proxies.describe(url.toString()))
        .isEqualTo("https://events through the proxy proxy:1");
    assertThat(proxies.explainRejection(url))
        .contains("-Djdk.http.auth.tunneling.disabledSchemes=");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "socks5://ada:secret@proxy",
        "http://ada:secret word@proxy",
        "http://ada:secret/@proxy"
      })
  void unusableProxyIsRejectedWithoutItsPasswordIfItWouldBeUsed(String value) {
    assertThatThrownBy(() -> route("http://events", Map.of("http_proxy", value)))
        .hasMessageContaining("HTTP_PROXY")
        .hasMessageNotContaining("secret")
        .hasNoCause();
    assertThat(route("http://localhost", Map.of("http_proxy", value))).isEmpty();
  }
}
