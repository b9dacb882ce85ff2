package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that Kafka clients on another machine can read topics with default settings without
 * configuring a codec. The secured server is set up with the commands in {@code
 * docs/operations/install.md}, and its clients use the settings in {@code
 * docs/operations/security.md}.
 */
@Execution(ExecutionMode.SAME_THREAD)
class DefaultTopicsIT {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final int SERVER_MACHINE = 1;
  private static final int CLIENT_MACHINE = 2;
  private static final String HOST = "events.example.org";
  private static final String BOOTSTRAP = HOST + ":9092";
  private static final List<String> TOPICS = List.of("by-http", "by-cli", "by-kafka");
  private static final String OFFSETS_TOPIC = "__consumer_offsets";
  private static final ReferenceClient JAVA_CLIENT = ReferenceClient.testClass(JavaClient.class);

  @TempDir private Path directory;
  @AutoClose private MachineNetwork network;
  @AutoClose private ServerProcess server;

  /** The admin token, or empty if the server is unsecured. */
  private String token = "";

  @BeforeEach
  void createNetwork() throws IOException, InterruptedException {
    assumeThat(MachineNetwork.isSupported()).as("requires root, ip, nft and tc").isTrue();
    network = MachineNetwork.create(2);
    Files.writeString(
        directory.resolve("hosts"),
        "127.0.0.1 localhost\n%s %s\n".formatted(network.address(SERVER_MACHINE), HOST));
  }

  @TestFactory
  Stream<DynamicTest> allClientsReadFromUnsecuredServer() throws IOException, InterruptedException {
    startServer("--host", "0.0.0.0", "--insecure");

    return readTests(
        populateTopics("OTTLA_URL=http://" + network.address(SERVER_MACHINE) + ":8080"));
  }

  @TestFactory
  Stream<DynamicTest> allClientsReadFromServerSecuredAsDocumented()
      throws IOException, InterruptedException {
    configureSecurity();
    startServer("--config", "ottla.yaml");

    assertThat(server.log()).content().doesNotContain("TLS handshake");
    return readTests(
        populateTopics(
            "OTTLA_URL=https://"
                + HOST
                + ":8443 OTTLA_CACERT=ca.pem CURL_CA_BUNDLE=ca.pem OTTLA_TOKEN="
                + token));
  }

  @Test
  void startupWarnsIfCertificateLacksAdvertisedHost() throws IOException, InterruptedException {
    configureSecurity();

    startServer("--config", "ottla.yaml", "--kafka-advertised", "other.example.org");

    assertThat(server.log())
        .content()
        .containsPattern("WARN .*TLS handshake.*other.example.org.*" + HOST);
  }

  /**
   * Runs the security setup commands of {@code docs/operations/install.md} in the test directory,
   * without sudo and systemd.
   */
  private void configureSecurity() throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("ottla.yaml"),
        relocatePaths(Files.readString(ROOT.resolve("distribution/ottla.yaml"))));
    String commands =
        firstMatch(
            readDoc("operations/install.md"), "```sh\n([^`]*sudo -u ottla ottla certs[^`]*)```");
    String output =
        runShell(
            SERVER_MACHINE,
            "systemctl() { :; }\n" + relocatePaths(commands).replaceAll("sudo (-u ottla )?", ""));
    token = firstMatch(output, "(?m)^(ottla_\\S+)$");
    Files.copy(directory.resolve("certs/ca.pem"), directory.resolve("ca.pem"));
  }

  private String relocatePaths(String text) {
    return text.replaceAll("/var/lib/ottla|/etc/ottla", directory.toString());
  }

  private void startServer(String... arguments) throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(ROOT);
    server =
        ServerProcess.start(
            new ServerProcess.Command(
                launcher(SERVER_MACHINE),
                packaged.classPath(),
                packaged.jvmOptions(),
                List.of(arguments),
                directory,
                directory.resolve("server.log")),
            HangTimeout.DURATION);
    server.killAtExit();
  }

  /**
   * Creates one topic each through HTTP, the CLI and the Kafka protocol. Publishes to each topic
   * with single events, a batch and an NDJSON upload.
   *
   * @param environment shell assignments that give curl and the CLI the server's URL and
   *     credentials
   * @return the positions of the records in {@code __consumer_offsets}, each as "partition offset"
   */
  private List<String> populateTopics(String environment) throws IOException, InterruptedException {
    List<String> events = values().map(value -> "{\"value\":" + value + "}").toList();
    Files.write(directory.resolve("singles"), values().limit(3).toList());
    Files.writeString(directory.resolve("batch"), String.join(",", events.subList(3, 1_000)));
    Files.write(directory.resolve("upload"), events.subList(1_000, events.size()));
    String prelude =
        "export "
            + environment
            + """

            post() {
              curl -sS --fail-with-body ${OTTLA_TOKEN:+--oauth2-bearer $OTTLA_TOKEN} \\
                -H "Content-Type: application/${2:-json}" --data-binary @- "$OTTLA_URL/$1" >&2
            }
            """;
    runShell(
        CLIENT_MACHINE,
        prelude
            + """
            post topic <<<'{"name":"by-http"}'
            ottla topic create by-cli
            # The commits of many partitions make a batch that is worth compressing.
            post topic <<<'{"name":"wide","partitions":50}'
            post offset <<<'{"group":"billing","topic":"wide","to":"latest"}'
            """);
    JAVA_CLIENT
        .launchedBy(launcher(CLIENT_MACHINE))
        .run("create", BOOTSTRAP, "by-kafka", clientSettings("Java"));
    String offsets =
        runShell(
            CLIENT_MACHINE,
            prelude
                + """
                for topic in by-http by-cli by-kafka; do
                  while read -r value; do
                    printf '{"topic":"%s","value":%s}' $topic "$value" | post events
                  done <singles
                  printf '{"topic":"%s","events":[%s]}' $topic "$(<batch)" | post events
                  post "events?topic=$topic" x-ndjson <upload
                done
                ottla consume __consumer_offsets --json
                """);
    return offsets
        .lines()
        .map(Api::parse)
        .map(event -> event.required("partition") + " " + event.required("offset"))
        .toList();
  }

  private static Stream<String> values() {
    return IntStream.range(0, 5_000).mapToObj("{\"order\":%d,\"state\":\"paid\"}"::formatted);
  }

  private Stream<DynamicTest> readTests(List<String> offsets) {
    assertThat(offsets).hasSizeGreaterThanOrEqualTo(50);
    return Stream.of(
        readTest("kafkajs", ReferenceClient.node("kafkajs"), offsets),
        readTest("confluent-kafka", ReferenceClient.confluentKafka(), offsets),
        readTest("kafka-python", ReferenceClient.python("kafka_python"), offsets),
        readTest("Java", JAVA_CLIENT, offsets));
  }

  private DynamicTest readTest(String name, ReferenceClient client, List<String> offsets) {
    return dynamicTest(
        name,
        () -> {
          String topics = String.join(",", TOPICS) + "," + OFFSETS_TOPIC;

          String output =
              client
                  .launchedBy(launcher(CLIENT_MACHINE))
                  .run("read", BOOTSTRAP, topics, clientSettings(name));

          var byTopic =
              output
                  .lines()
                  .map(line -> line.split(" ", 4))
                  .collect(Collectors.groupingBy(fields -> fields[0]));
          for (String topic : TOPICS) {
            assertThat(
                    byTopic.getOrDefault(topic, List.of()).stream()
                        .map(fields -> fields[3])
                        .sorted())
                .as(topic)
                .isEqualTo(values().sorted().toList());
          }
          assertThat(byTopic.get(OFFSETS_TOPIC))
              .map(fields -> fields[1] + " " + fields[2])
              .containsAll(offsets);
        });
  }

  /**
   * Returns a client's documented security settings in that client's syntax, or an empty string if
   * the server is unsecured.
   */
  private String clientSettings(String client) throws IOException {
    String pattern =
        client.equals("Java") ? "```properties\n([^`]+)" : "\\| " + client + " \\| `([^`]+)";
    return token.isEmpty()
        ? ""
        : firstMatch(readDoc("operations/security.md"), pattern).replace("TOKEN", token);
  }

  private static String readDoc(String name) throws IOException {
    return Files.readString(ROOT.resolve("docs").resolve(name));
  }

  private static String firstMatch(String text, String pattern) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in%n%s", pattern, text).isTrue();
    return matcher.group(1);
  }

  private String runShell(int machine, String script) throws IOException, InterruptedException {
    // Bypass the ./ottla script, which could start a second build during the one that runs this
    // test.
    String cliFunction =
        "ottla() { '%s/bin/java' -cp '%s/*:%2$s/lib/*' io.ottla.cli.Main \"$@\"; }\n"
            .formatted(System.getProperty("java.home"), ROOT.resolve("cli/target"));
    return new ReferenceClient("bash", List.of("bash"))
        .launchedBy(launcher(machine))
        .run("-ec", cliFunction + script);
  }

  /**
   * Returns the command prefix that runs a program on the given simulated machine, with its own
   * host name and a hosts file that resolves the server's name.
   */
  private List<String> launcher(int machine) {
    List<String> command = new ArrayList<>(network.launcher(machine));
    command.addAll(
        List.of("unshare", "--mount", "--uts", "--wd", directory.toString(), "sh", "-ec"));
    command.add("mount --bind hosts /etc/hosts; hostname $0; exec \"$@\"");
    command.add(machine == SERVER_MACHINE ? HOST : "localhost");
    return command;
  }
}
