package io.ottla.server.config;

import static io.ottla.server.config.TestConfigurations.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Permissions;
import io.ottla.server.config.Settings.LogLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the precedence and validation of settings from the configuration file, environment
 * variables and flags.
 */
class ConfigurationTest {
  @TempDir private Path directory;

  private Path writeFile(String... lines) throws IOException {
    return Files.write(directory.resolve("ottla.yaml"), List.of(lines));
  }

  private static AbstractThrowableAssert<?, ? extends Throwable> assertRejected(String... flags) {
    return assertThatThrownBy(() -> TestConfigurations.of(flags))
        .isInstanceOf(InvalidConfigurationException.class);
  }

  @Test
  void precedenceIsFlagsThenEnvironmentThenFileThenDefaults() throws Exception {
    Path file =
        writeFile("port: 1", "limits:", "  connections: 1", "  idle_timeout: 1s", "memory: 1GiB");

    Configuration configuration =
        read(
            Map.of("OTTLA_PORT", "2", "OTTLA_LIMITS_CONNECTIONS", "2", "OTTLA_HOST", ""),
            "--config",
            file.toString(),
            "--port",
            "3");

    assertThat(configuration.get(Settings.PORT)).isEqualTo(3);
    assertThat(configuration.find(Settings.LIMIT_CONNECTIONS)).contains(2);
    assertThat(configuration.get(Settings.LIMIT_IDLE_TIMEOUT)).isEqualTo(Duration.ofSeconds(1));
    assertThat(configuration.get(Settings.HOST)).isEqualTo("127.0.0.1");
    assertThat(configuration.find(Settings.DISK_RESERVE)).isEmpty();
    assertThat(configuration.origin(Settings.PORT)).contains("--port");
    assertThat(configuration.origin(Settings.LIMIT_CONNECTIONS))
        .contains("OTTLA_LIMITS_CONNECTIONS");
    assertThat(configuration.origin(Settings.MEMORY)).contains(file + ":5");
    assertThat(configuration.origin(Settings.HOST)).contains("default");
  }

  @Test
  void kafkaSettingsFormASectionOfTheFile() throws Exception {
    Path file = writeFile("kafka:", "  port: 1000", "  auto_create_topics: true");

    Configuration configuration =
        read(Map.of("OTTLA_KAFKA_PORT", "2000"), "--config", file.toString());

    assertThat(configuration.get(Settings.KAFKA_PORT)).hasValue(2000);
    assertThat(configuration.get(Settings.KAFKA_AUTO_CREATE_TOPICS)).isTrue();
  }

  @Test
  void keyThatIsSpelledLikeAVariableIsRejected() throws IOException {
    Path file = writeFile("kafka_port: 1000", "tokens: tokens.json");

    assertRejected("--config", file.toString())
        .hasMessageContainingAll(
            "unknown setting kafka_port", "kafka.port", "unknown setting tokens");
  }

  @Test
  void namedFiltersMayContainCommasAndEqualsSigns() throws Exception {
    String text = "key in [auth.sub, 'all'] && topic == 't'";

    assertThat(read(Map.of(), "--filters", "mine=" + text).find(Settings.FILTERS))
        .contains(Map.of("mine", text));
    assertThat(read(Map.of("OTTLA_FILTERS", "mine=" + text + "\nall=true")).find(Settings.FILTERS))
        .contains(Map.of("mine", text, "all", "true"));
  }

  @Test
  void invalidOrUnknownFilterIsRejected() {
    assertRejected("--filters", "mine=key == sub").hasMessageContaining("column 8");
    assertRejected("--oidc-permissions", "customer=read:orders?mine")
        .hasMessageContaining("uses filter mine");
  }

  @Test
  void configurationInTheFiltersGuideIsValid() throws Exception {
    String guide = Files.readString(Path.of("../docs/events/filters.md"));
    Path file = writeFile(guide.replaceFirst("(?s).*?```yaml\n(.*?)```.*", "$1"));

    assertThat(read(Map.of(), "--config", file.toString()).find(Settings.FILTERS))
        .contains(Map.of("mine", "key == auth.sub"));
  }

  @Test
  void configFlagOverridesConfigVariable() throws Exception {
    Path file = writeFile("port: 1");

    assertThat(read(Map.of("OTTLA_CONFIG", file.toString())).get(Settings.PORT)).isEqualTo(1);
    assertThat(
            read(Map.of("OTTLA_CONFIG", "missing.yaml"), "--config", file.toString())
                .get(Settings.PORT))
        .isEqualTo(1);
  }

  @Test
  void reportsAllErrorsTogetherWithTheirOrigins() throws IOException {
    Path file =
        writeFile("prot: 80", "log:", "  level: verbose", "  format: json", "disk_reserve: 5GB");

    assertThatThrownBy(() ->
            read(
                Map.of("OTTLA_HSOT", "::1", "OTTLA_PORT", "80x"),
                "--config",
                file.toString(),
                "--limits-idle-timeout",
                "5"))
        .hasMessage(
            String.join(
                "\n",
                file + ":1: unknown setting prot; did you mean port?",
                file
                    + ":3: log.level must be one of off, error, warn, info, debug, trace,"
                    + " not \"verbose\"",
                file
                    + ":5: disk_reserve must be a size from 0B to 1024TiB"
                    + " (units: B, KiB, MiB, GiB, TiB), not \"5GB\"",
                "unknown environment variable OTTLA_HSOT; did you mean OTTLA_HOST?",
                "OTTLA_PORT must be an integer from 0 to 65535, not \"80x\"",
                "--limits-idle-timeout must be a duration from 1s to 1d"
                    + " (units: ms, s, m, h, d), not \"5\""));
  }

  @Test
  void parsesListsAndMapsFromEverySource() throws Exception {
    Path file =
        writeFile(
            "data_dir:", "  - a", "  - /b", "log.levels:", "  io.ottla.http: debug", "  x: off");
    Path workingDirectory = Path.of("").toAbsolutePath();

    Configuration fromFile = read(Map.of(), "--config", file.toString());
    Configuration fromEnvironment =
        read(Map.of("OTTLA_DATA_DIR", "a, /b", "OTTLA_LOG_LEVELS", "io.ottla.http=debug,x=off"));
    Configuration fromFlags =
        read(Map.of(), "--data-dir", "a,1", "--data-dir", "/b", "--log-levels", "x=off");

    assertThat(fromFile.get(Settings.DATA_DIR))
        .containsExactly(directory.resolve("a"), Path.of("/b"));
    assertThat(fromEnvironment.get(Settings.DATA_DIR))
        .containsExactly(workingDirectory.resolve("a"), Path.of("/b"));
    assertThat(fromFlags.get(Settings.DATA_DIR))
        .containsExactly(workingDirectory.resolve("a,1"), Path.of("/b"));
    assertThat(fromFile.get(Settings.LOG_LEVELS))
        .isEqualTo(fromEnvironment.get(Settings.LOG_LEVELS))
        .isEqualTo(Map.of("io.ottla.http", LogLevel.DEBUG, "x", LogLevel.OFF));
    assertThat(fromFlags.get(Settings.LOG_LEVELS)).isEqualTo(Map.of("x", LogLevel.OFF));
  }

  @Test
  void parsesPermissionsFromStringsAndLists() throws Exception {
    Path file =
        writeFile(
            "oidc.permissions:",
            "  ops: [operator]",
            "  web: [\"produce:orders\", \"describe:*\"]",
            "  all: admin");

    Map<String, Permissions> fromFile =
        read(Map.of(), "--config", file.toString()).get(Settings.OIDC_PERMISSIONS);

    assertThat(fromFile)
        .isEqualTo(
            Map.of(
                "ops", Permissions.parse("operator"),
                "web", Permissions.parse("produce:orders describe:*"),
                "all", Permissions.parse("admin")));
    assertThat(
            TestConfigurations.of("--oidc-permissions", "CN=a,O=b=produce:orders")
                .get(Settings.OIDC_PERMISSIONS))
        .isEqualTo(Map.of("CN=a,O=b", Permissions.parse("produce:orders")));
    assertRejected("--oidc-permissions", "web=boss")
        .hasMessageContaining("a role or space-separated grants such as produce:orders");
  }

  @Test
  void identityKeysRequireHttpsUnlessTheyAreOnThisMachine() throws Exception {
    String issuer = "--oidc-issuer=http://id.example.org";

    assertRejected(issuer, "--insecure").hasMessageContaining("--oidc-issuer must use https");
    assertRejected(issuer, "--oidc-keys=HTTP://10.0.0.1/keys")
        .hasMessageContaining("--oidc-keys must use https");
    for (String keys :
        List.of("/etc/keys.json", "https://id.example.org/keys", "http://[::1]:80/keys")) {
      assertThat(TestConfigurations.of(issuer, "--oidc-keys=" + keys).find(Settings.OIDC_KEYS))
          .contains(keys);
    }
  }

  @Test
  void rateLimitsAreRejectedIfTheyWouldHaveNoEffect() {
    String issuer = "--oidc-issuer=https://id.example.org";

    assertRejected(issuer, "--oidc-rate-limits=requests=1")
        .hasMessageContaining("requests_per_second");
    assertRejected(issuer, "--oidc-rate-limits=sent_bytes_per_second=1")
        .hasMessageContaining("at least 1024");
    assertRejected("--oidc-rate-limits=requests_per_second=1")
        .hasMessageContaining("requires oidc.issuer");
    assertRejected("--tls-client-rate-limits=requests_per_second=1")
        .hasMessageContaining("requires tls.client_ca");
  }

  @Test
  void validatesTheFilesOfOtherIssuers() throws Exception {
    Map<String, String> errorsByText =
        Map.of(
            "claim: scope", "must set issuer",
            "issuer: https://id.example.org", "is already configured",
            "issuer: http://app.example.org", "must use https",
            "{issuer: 'https://a.example', port: 1}", "unknown setting",
            "{issuer: 'https://a.example', permissions: {u: 'read:t?mine'}}", "uses filter mine");
    for (var entry : errorsByText.entrySet()) {
      String others = "--oidc-other-issuers=" + writeFile(entry.getKey());

      assertRejected("--oidc-issuer=https://id.example.org", others)
          .hasMessageContaining(entry.getValue());
    }
  }

  @Test
  void authenticationCannotBeBothConfiguredAndDisabled() {
    assertRejected("--disable-authentication", "--token-file=tokens.json")
        .hasMessageContaining("cannot be combined with");
  }

  @Test
  void clientCertificatesRequireTls() {
    assertRejected("--tls-client-ca", "ca.pem").hasMessageContaining("requires tls.cert to be set");
    assertRejected("--tls-client-permissions", "shop=operator")
        .hasMessageContaining("requires tls.client_ca to be set");
  }

  @Test
  void ignoresVariablesOfOtherProgramsAndKubernetes() throws Exception {
    Configuration configuration =
        read(
            Map.of(
                "OTTLA_URL", "http://127.0.0.1:8080",
                "OTTLA_JAVA_OPTS", "-Xmx1g",
                "OTTLA_PORT", "tcp://10.0.0.1:8080",
                "OTTLA_SERVICE_HOST", "10.0.0.1",
                "OTTLA_SERVICE_PORT_HTTP", "8080",
                "OTTLA_PORT_8080_TCP_ADDR", "10.0.0.1",
                "PORT", "9"));

    assertThat(configuration.get(Settings.PORT)).isEqualTo(8080);
  }

  @Test
  void rejectsNamesOfEarlierBuilds() throws IOException {
    assertThatThrownBy(() -> TestConfigurations.of("--disk-reserve-mib", "7"))
        .hasMessageContaining("Unknown option");
    assertRejected("--config", writeFile("oidc:", "  rights:", "    web: admin").toString())
        .hasMessageContaining("unknown setting oidc.rights");
    assertThatThrownBy(() -> read(Map.of("OTTLA_TLS_CLIENT_RIGHTS", "shop=admin")))
        .hasMessageContaining("unknown environment variable OTTLA_TLS_CLIENT_RIGHTS");
  }

  @Test
  void acceptsAllFormsOfLoopbackAddress() throws Exception {
    for (String host : List.of("127.0.0.1", "127.0.0.2", "::1", "localhost")) {
      assertThat(TestConfigurations.of("--host", host).get(Settings.HOST)).isEqualTo(host);
    }
  }

  @Test
  void rejectsNonLoopbackAddressByDefault() {
    for (String host : List.of("0.0.0.0", "::", "192.0.2.1")) {
      assertRejected("--host", host).hasMessageContaining("--host " + host + " is reachable");
    }
  }

  @Test
  void validatesPeerJoinAndPeerTlsSettings() throws Exception {
    String threePeers = "10.0.0.1:9091,10.0.0.2:9091,10.0.0.3:9091";

    assertRejected("--peer", "127.0.0.1:9091").hasMessageContaining("--peer requires join");
    assertRejected("--join", threePeers).hasMessageContaining("--join requires peer");
    assertThat(
            TestConfigurations.of(
                    "--peer", "10.0.0.4:9091", "--join", threePeers, "--peer-tls", "d")
                .find(Settings.PEER))
        .as("a node that joins later need not be in the join list")
        .isPresent();
    assertRejected("--peer", "10.0.0.1:9091", "--join", threePeers)
        .hasMessageContaining("is reachable from other machines, so --peer-tls must be set");
    assertRejected("--peer", "10.0.0.1", "--join", "10.0.0.1", "--peer-tls", "d")
        .hasMessageContaining(
            "10.0.0.1 is not a valid address: use host:port, such as 10.0.0.1:9091");
    assertRejected(
            "--peer",
            "10.0.0.1:9091",
            "--join",
            threePeers + ",10.0.0.4:9091".repeat(30),
            "--peer-tls",
            "d")
        .hasMessageContaining("lists 33 nodes, but at most 32 are supported");

    assertThat(
            TestConfigurations.of(
                    "--peer", "10.0.0.1:9091", "--join", threePeers, "--peer-tls", "d")
                .find(Settings.JOIN))
        .contains(List.of(threePeers.split(",")));
  }

  @Test
  void nodeMustNotListenOnLoopbackUnaskedIfOtherNodesAreElsewhere() throws Exception {
    String peers = "127.0.1.1:9091,10.0.0.2:9091,10.0.0.3:9091";

    assertRejected("--peer", "127.0.1.1:9091", "--join", peers, "--peer-tls", "d")
        .hasMessageContaining("add --peer-listen 0.0.0.0:9091");
    assertRejected("--peer", "127.0.1.1:9091", "--join", peers, "--peer-listen", "0.0.0.0:9091")
        .hasMessageContaining("--peer-tls must be set");
    assertRejected("--peer-listen", "0.0.0.0:9091").hasMessageContaining("requires peer");
    assertThat(
            TestConfigurations.of(
                    "--peer=127.0.1.1:9091",
                    "--join=" + peers,
                    "--peer-listen=0.0.0.0:9091",
                    "--peer-tls=d")
                .get(Settings.PEER_LISTEN))
        .isEqualTo("0.0.0.0:9091");
  }

  @Test
  void eachAdvertisedAddressMustIdentifyOneBroker() {
    String localAddress = "127.0.0.1:9091";

    assertRejected("--kafka-advertised", "a:1", "--kafka-port", "off")
        .hasMessageContaining("kafka.port is off");
    assertRejected("--kafka-advertised", "a:1,a:1,a:1").hasMessageContaining("a duplicate address");
    assertRejected("--kafka-advertised", "a:1,b:1", "--peer", localAddress, "--join", localAddress)
        .hasMessageContaining("must list only this node's address");
  }

  @Test
  void rejectsPortOutOfRange() {
    assertRejected("--port", "65536").hasMessageContaining("--port must be");
    assertRejected("--port=-1").hasMessageContaining("--port must be");
  }

  @Test
  void rejectsDataDirectoriesThatOverlapOrAreFiles() throws Exception {
    Path file = writeFile("data_dir: ottla.yaml");

    assertRejected("--data-dir", "a", "--data-dir", "a/b")
        .hasMessageContaining("is the same as or inside");
    assertRejected("--data-dir", "a", "--data-dir", "./a").hasMessageContaining("--data-dir");
    assertRejected("--config", file.toString())
        .hasMessage(file + ":1: data_dir " + file + " is a file, not a directory");
    assertThat(TestConfigurations.of("--data-dir", "a", "--data-dir", "ab").get(Settings.DATA_DIR))
        .hasSize(2);
  }

  @Test
  void printedConfigurationRoundTripsAsFile() throws Exception {
    Configuration original =
        TestConfigurations.of(
            "--data-dir=/a b",
            "--data-dir=/c: d #\"é",
            "--host=::1",
            "--limits-request-body=1536KiB",
            "--log-levels=a.b=off",
            "--log-levels=c=info",
            "--log-access=access.log",
            "--memory=1TiB");

    Path file = writeFile(original.toYamlLines().toArray(String[]::new));
    Configuration reloaded = TestConfigurations.of("--config", file.toString());

    for (Setting<?> setting : Settings.all()) {
      assertThat(reloaded.find(setting)).as(setting.key()).isEqualTo(original.find(setting));
    }
    assertThat(original.toYamlLines())
        .contains("host: \"::1\"                              # --host")
        .contains("port: 8080                               # default")
        .contains("# disk_reserve:                          # not set")
        .contains("log:")
        .contains("  levels: {a.b: off, c: info}            # --log-levels");
  }

  @Test
  void devChangesOnlyDefaults() throws InvalidConfigurationException {
    Configuration dev = read(Map.of("OTTLA_DEV", "true"), "--host=0.0.0.0");

    assertThat(dev.get(Settings.KAFKA_AUTO_CREATE_TOPICS)).isTrue();
    assertThat(
            TestConfigurations.of("--dev", "--kafka-auto-create-topics=false")
                .get(Settings.KAFKA_AUTO_CREATE_TOPICS))
        .isFalse();
    assertRejected("--dev", "--peer=127.0.0.1:1", "--join=127.0.0.1:1")
        .hasMessageContaining("single server");
  }

  @Test
  void extraListenersNeedTheirOwnPorts() {
    assertRejected("--kafka-extra-listeners=9093=a").hasMessageContaining("overlapping");
    assertRejected("--kafka-extra-listeners=a:29092").hasMessageContaining("such as 29092=ottla");
    assertRejected("--kafka-extra-listeners=29092=a", "--kafka-port=off")
        .hasMessageContaining("kafka.port is off");
  }

  @Test
  void devServerOnAllInterfacesNeedsOnePortPerListener() throws InvalidConfigurationException {
    Configuration dev =
        TestConfigurations.of("--dev", "--host=0.0.0.0", "--kafka-extra-listeners=9093=ottla");

    assertThat(dev.get(Settings.KAFKA_ADVERTISED)).singleElement().hasToString("localhost:9092");
    assertThat(TestConfigurations.of("--dev").find(Settings.KAFKA_ADVERTISED)).isEmpty();
  }
}
