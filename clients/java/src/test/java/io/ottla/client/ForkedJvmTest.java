package io.ottla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests client behavior that depends on JVM options or on JVM shutdown. */
class ForkedJvmTest {
  @TempDir private Path directory;
  @AutoClose private FakeServer server;
  private Map<String, String> environment = Map.of();

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
    server.stub("GET /cluster", 200, "{\"clusters\":[]}");
    server.stub("GET /topic/t", 200, "{\"name\":\"t\",\"cluster\":\"c\",\"partitions\":1}");
  }

  /** Lists the clusters at each URL given as an argument. */
  static final class ListClustersApp {
    public static void main(String[] urls) {
      for (String url : urls) {
        try (OttlaAdmin admin = new OttlaAdmin(url)) {
          System.out.println("clusters: " + admin.listClusters());
        } catch (OttlaException e) {
          System.out.println(e.getMessage());
        }
      }
    }
  }

  /** Sends records with two producers, and closes only one of them in a shutdown hook. */
  static final class UnclosedProducerApp {
    public static void main(String[] urls) {
      var config = ProducerConfig.builder(urls[0]).linger(Duration.ofHours(1)).build();
      OttlaProducer unclosed = new OttlaProducer(config);
      OttlaProducer closed = new OttlaProducer(config);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> closed.close(Duration.ZERO)));
      var unused = closed.send(ProducerRecord.ofJson("t", "k", "1"));
      for (int i = 0; i < 100; i++) {
        unused = unclosed.send(ProducerRecord.ofJson("t", "k", "1"));
      }
      System.exit(0); // the buffered records would keep the JVM alive
    }
  }

  private List<String> runInNewJvm(Class<?> mainClass, List<String> jvmOptions, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass.getName()));
    command.addAll(List.of(arguments));
    Path outputFile = directory.resolve("printed");
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).redirectOutput(outputFile.toFile()).start();
    try {
      assertThat(process.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    return Files.readAllLines(outputFile);
  }

  @Test
  void warnsWhenJvmExitsWithUnacknowledgedRecords() throws Exception {
    assertThat(runInNewJvm(UnclosedProducerApp.class, List.of(), server.url().toString()))
        .singleElement()
        .asString()
        .contains("100 records", "close()");
  }

  @Test
  void errorIdentifiesUnreachableProxyAndPropertiesPrecedeVariables() throws Exception {
    environment =
        Map.of("http_proxy", "127.0.0.1:3", "https_proxy", "http://ada:secret@127.0.0.1:4");
    List<String> proxyOptions = List.of("-Dhttp.proxyHost=127.0.0.1", "-Dhttp.proxyPort=1");

    List<String> output =
        runInNewJvm(
            ListClustersApp.class,
            proxyOptions,
            "http://events.invalid:8080",
            "http://localhost:2",
            "https://events.invalid");

    assertThat(output).hasSize(3);
    assertThat(output.get(0)).contains("events.invalid:8080 through the proxy 127.0.0.1:1");
    assertThat(output.get(1)).contains("could not connect").doesNotContain("proxy");
    assertThat(output.get(2)).contains("through the proxy 127.0.0.1:4").doesNotContain("secret");
  }

  @Test
  void connectsToContainerStyleHostNames() throws Exception {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 my_ottla_1 ottla.1.2x\n");
    int port = server.url().getPort();

    List<String> output =
        runInNewJvm(
            ListClustersApp.class,
            List.of("-Djdk.net.hosts.file=" + hosts),
            "http://my_ottla_1:" + port,
            "http://gone_1:" + port + ",http://ottla.1.2x:" + port + "/",
            "https://my_ottla_1:" + port);

    assertThat(output).hasSize(3).startsWith("clusters: []", "clusters: []");
    assertThat(output.get(2)).contains("certificate", "Use a host name");
  }
}
