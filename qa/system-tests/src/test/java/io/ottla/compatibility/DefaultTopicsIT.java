package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.ottla.testkit.Api;
import io.ottla.testkit.MachineNetwork;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Kafka's clients on another machine read topics with default settings, without a codec setting.
 * The secured server is set up by the commands of {@code docs/install.md}, and its clients take
 * their settings from {@code docs/security.md}.
 */
@Timeout(300)
@Execution(ExecutionMode.SAME_THREAD)
class DefaultTopicsIT {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final int SERVER = 1;
  private static final int CLIENT = 2;
  private static final String HOST = "events.example.org";
  private static final String BOOTSTRAP = HOST + ":9092";
  private static final List<String> TOPICS = List.of("by-http", "by-cli", "by-kafka");
  private static final String OFFSETS = "__consumer_offsets";
  private static final Judge JAVA = Judge.testClass(JavaClient.class);

  @TempDir private Path directory;
  @AutoClose private MachineNetwork network;
  @AutoClose private ServerProcess server;

  /** The administrator's token; empty for a plain server. */
  private String token = "";

  @BeforeEach
  void twoMachines() throws IOException, InterruptedException {
    assumeThat(MachineNetwork.isSupported()).as("root, with ip, nft and tc").isTrue();
    network = MachineNetwork.create(2);
    Files.writeString(
        directory.resolve("hosts"),
        "127.0.0.1 localhost\n%s %s\n".formatted(network.address(SERVER), HOST));
  }

  @TestFactory
  Stream<DynamicTest> eachClientReadsAPlainServer() throws IOException, InterruptedException {
    serve("--host", "0.0.0.0", "--insecure");

    return eachClientReads(fill("OTTLA_URL=http://" + network.address(SERVER) + ":8080"));
  }

  @TestFactory
  Stream<DynamicTest> eachClientReadsTheDocumentedSecuredServer()
      throws IOException, InterruptedException {
    secure();
    serve("--config", "ottla.yaml");

    assertThat(server.log()).content().doesNotContain("TLS handshake");
    return eachClientReads(
        fill(
            "OTTLA_URL=https://"
                + HOST
                + ":8443 OTTLA_CACERT=ca.pem CURL_CA_BUNDLE=ca.pem OTTLA_TOKEN="
                + token));
  }

  @Test
  void theStartWarnsOfAnAdvertisedHostThatTheCertificateLacks()
      throws IOException, InterruptedException {
    secure();

    serve("--config", "ottla.yaml", "--kafka-advertised", "other.example.org");

    assertThat(server.log())
        .content()
        .containsPattern("WARN .*TLS handshake.*other.example.org.*" + HOST);
  }

  /** Runs the page's commands in the test's directory, without sudo and systemd. */
  private void secure() throws IOException, InterruptedException {
    Files.writeString(
        directory.resolve("ottla.yaml"),
        relocated(Files.readString(ROOT.resolve("distribution/ottla.yaml"))));
    String commands = find(page("install.md"), "```sh\n([^`]*sudo -u ottla ottla certs[^`]*)```");
    String printed =
        shell(
            SERVER,
            "systemctl() { :; }\n" + relocated(commands).replaceAll("sudo (-u ottla )?", ""));
    token = find(printed, "(?m)^(ottla_\\S+)$");
    Files.copy(directory.resolve("certs/ca.pem"), directory.resolve("ca.pem"));
  }

  private String relocated(String text) {
    return text.replaceAll("/var/lib/ottla|/etc/ottla", directory.toString());
  }

  private void serve(String... arguments) throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(ROOT);
    server =
        ServerProcess.start(
            new ServerProcess.Command(
                launcher(SERVER),
                packaged.classPath(),
                packaged.jvmOptions(),
                List.of(arguments),
                directory,
                directory.resolve("server.log")),
            Duration.ofMinutes(1));
    server.killAtExit();
  }

  /**
   * Creates the topics in three ways, and publishes the values to each in three ways.
   *
   * @return the records of {@code __consumer_offsets}, each as "partition offset"
   */
  private List<String> fill(String variables) throws IOException, InterruptedException {
    List<String> events = values().map(value -> "{\"value\":" + value + "}").toList();
    Files.write(directory.resolve("singles"), values().limit(3).toList());
    Files.writeString(directory.resolve("batch"), String.join(",", events.subList(3, 1_000)));
    Files.write(directory.resolve("upload"), events.subList(1_000, events.size()));
    String prelude =
        "export "
            + variables
            + """

            post() {
              curl -sS --fail-with-body ${OTTLA_TOKEN:+--oauth2-bearer $OTTLA_TOKEN} \\
                -H "Content-Type: application/${2:-json}" --data-binary @- "$OTTLA_URL/$1" >&2
            }
            """;
    shell(
        CLIENT,
        prelude
            + """
            post cluster <<<'{"name":"main"}'
            post topic <<<'{"name":"by-http"}'
            ottla topic create by-cli
            # The commits of many partitions make a batch that is worth compressing.
            post topic <<<'{"name":"wide","partitions":50}'
            post offset <<<'{"group":"billing","topic":"wide","to":"latest"}'
            """);
    JAVA.launchedBy(launcher(CLIENT)).run("create", BOOTSTRAP, "by-kafka", settings("Java"));
    String offsets =
        shell(
            CLIENT,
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

  private Stream<DynamicTest> eachClientReads(List<String> offsets) {
    assertThat(offsets).hasSizeGreaterThanOrEqualTo(50);
    return Stream.of(
        reads("kafkajs", Judge.node("kafkajs"), offsets),
        reads("confluent-kafka", Judge.confluentKafka(), offsets),
        reads("kafka-python", Judge.python("kafka_python"), offsets),
        reads("Java", JAVA, offsets));
  }

  private DynamicTest reads(String name, Judge client, List<String> offsets) {
    return dynamicTest(
        name,
        () -> {
          String topics = String.join(",", TOPICS) + "," + OFFSETS;

          String printed =
              client.launchedBy(launcher(CLIENT)).run("read", BOOTSTRAP, topics, settings(name));

          var byTopic =
              printed
                  .lines()
                  .map(line -> line.split(" ", 4))
                  .collect(Collectors.groupingBy(words -> words[0]));
          for (String topic : TOPICS) {
            assertThat(
                    byTopic.getOrDefault(topic, List.of()).stream().map(words -> words[3]).sorted())
                .as(topic)
                .isEqualTo(values().sorted().toList());
          }
          assertThat(byTopic.get(OFFSETS))
              .map(words -> words[1] + " " + words[2])
              .containsAll(offsets);
        });
  }

  /** Returns the documented settings of a client, in its own language; none for a plain server. */
  private String settings(String client) throws IOException {
    String pattern =
        client.equals("Java") ? "```properties\n([^`]+)" : "\\| " + client + " \\| `([^`]+)";
    return token.isEmpty() ? "" : find(page("security.md"), pattern).replace("TOKEN", token);
  }

  private static String page(String name) throws IOException {
    return Files.readString(ROOT.resolve("docs").resolve(name));
  }

  private static String find(String text, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    assertThat(found.find()).as("%s in%n%s", pattern, text).isTrue();
    return found.group(1);
  }

  private String shell(int machine, String script) throws IOException, InterruptedException {
    // The script ./ottla might begin a build, in the middle of the one that runs this test.
    String ottla =
        "ottla() { '%s/bin/java' -cp '%s/*:%2$s/lib/*' io.ottla.cli.Main \"$@\"; }\n"
            .formatted(System.getProperty("java.home"), ROOT.resolve("cli/target"));
    return new Judge("bash", List.of("bash"))
        .launchedBy(launcher(machine))
        .run("-ec", ottla + script);
  }

  /** Returns the launcher of a machine with its own host name, which resolves the server's name. */
  private List<String> launcher(int machine) {
    List<String> words = new ArrayList<>(network.launcher(machine));
    words.addAll(List.of("unshare", "--mount", "--uts", "--wd", directory.toString(), "sh", "-ec"));
    words.add("mount --bind hosts /etc/hosts; hostname $0; exec \"$@\"");
    words.add(machine == SERVER ? HOST : "localhost");
    return words;
  }
}
