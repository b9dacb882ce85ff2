package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.TestConfigurations;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a server does not lose its authentication by accident. */
class AuthenticationMarkerTest {
  private static final String PROVIDER = "--oidc-issuer=https://id.example.org";
  private static final String DISABLE = "--disable-authentication";

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--token-file=$/tokens.json",
        PROVIDER,
        "--tls-cert=$/server.pem --tls-key=$/server-key.pem --tls-client-ca=$/ca.pem"
      })
  void directoryThatHasHadAuthenticationDoesNotStartWithoutIt(String flags) throws Exception {
    TestCertificates.copyTo(directory);
    var tokenFile = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    new Tokens(tokenFile, InstantSource.system()).create("me", Permissions.ALL, Optional.empty());
    start("--data-dir=$/data " + flags).close();

    assertRefused("--data-dir=$/data");
  }

  @Test
  void onlyItsOwnSettingDisablesAuthenticationAndIsNeededOnce() throws Exception {
    start("--data-dir=$/data " + PROVIDER).close();

    assertRefused("--data-dir=$/data --insecure");
    assertRefused("--data-dir=$/data --dev");
    start("--data-dir=$/data " + DISABLE).close();
    start("--data-dir=$/data").close();

    start("--data-dir=$/data " + PROVIDER).close();
    assertRefused("--data-dir=$/data");
  }

  @Test
  void eachDataDirectoryRemembersTheAuthentication() throws Exception {
    start("--data-dir=$/lost --data-dir=$/kept " + PROVIDER).close();

    assertRefused("--data-dir=$/new --data-dir=$/kept");
  }

  @Test
  @Tag("merge")
  void newNodeOfADeploymentWithAuthenticationDoesNotStartWithoutIt() throws Exception {
    List<String> peers = FreePorts.find(4).stream().map(port -> "127.0.0.1:" + port).toList();
    String join = " --join=" + String.join(",", peers.subList(0, 3));
    List<Callable<Wiring>> starts = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      String flags = "--data-dir=$/node-" + i + " --peer=" + peers.get(i) + join;
      starts.add(() -> start(flags + " " + PROVIDER));
    }
    String newNode = "--data-dir=$/new --peer=" + peers.get(3) + join;
    List<Wiring> nodes = new ArrayList<>();
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<Wiring> started : executor.invokeAll(starts)) {
        nodes.add(started.get());
      }

      assertThat(assertRefused(newNode)).contains("other nodes");
      assertThat(assertRefused(newNode)).contains(directory.resolve("new").toString());
      nodes.add(start(newNode + " " + DISABLE));
    } finally {
      for (Wiring node : nodes.reversed()) {
        node.close();
      }
    }
  }

  @Test
  @Tag("merge")
  void backupOfAServerWithAuthenticationIsNotRestoredWithoutIt() throws Exception {
    Path file = directory.resolve("tokens.json");
    var tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
    String token = tokens.create("me", Permissions.ALL, Optional.empty()).secret().reveal();
    String backup = directory.resolve("backup").toString();
    try (var server = InProcessServer.start(directory.resolve("old"), "--token-file=" + file);
        var api =
            new Api(
                URI.create("http://me:" + token + "@127.0.0.1:" + server.wiring().port()),
                HangTimeout.DURATION)) {
      api.post("/cluster", Api.object().put("name", "c").put("num_brokers", 1)).expect(201);
      api.post("/topic", Api.object().put("name", "t")).expect(201);
      api.post("/cluster/c/backup", Api.object().put("to", backup)).expect(200);
    }
    String cluster = "{'from':'%s'}".formatted(backup);
    String topic = "{'from':'%s','topics':['t']}".formatted(backup);

    try (var server = InProcessServer.start(directory.resolve("new"))) {
      assertThat(server.restore(cluster).expect(400).toString()).contains(DISABLE);
      assertThat(server.restore(topic).expect(400).toString()).contains(DISABLE);
    }
    try (var server = InProcessServer.start(directory.resolve("new"), DISABLE)) {
      server.restore(cluster).expect(201);
    }
  }

  /** Returns why the server did not start. */
  private String assertRefused(String flags) {
    return assertThatThrownBy(() -> start(flags).close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining(DISABLE)
        .actual()
        .getMessage();
  }

  private Wiring start(String flags) throws Exception {
    String[] all = (flags + " --port=0 --kafka-port=off").split(" ");
    for (int i = 0; i < all.length; i++) {
      all[i] = all[i].replace("$", directory.toString());
    }
    return Wiring.open(TestConfigurations.of(all), _ -> {}, () -> false);
  }
}
