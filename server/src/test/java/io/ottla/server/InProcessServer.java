package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.InvalidConfigurationException;
import io.ottla.server.config.SettingFlags;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** A complete server in the test's JVM, on free ports, with clients for both protocols. */
record InProcessServer(Wiring wiring, Api api) implements AutoCloseable {
  private static final Pattern KAFKA_ADDRESS = Pattern.compile("Kafka: (\\S+:\\d+)");

  /** Starts a server with options of {@code ottla serve}, and waits until it is ready. */
  static InProcessServer start(Path directory, String... flags)
      throws IOException, InvalidConfigurationException {
    var parser = new CommandLine(new SettingFlags.Transformer().transform(CommandSpec.create()));
    var environment =
        Map.of("OTTLA_PORT", "0", "OTTLA_KAFKA_PORT", "0", "OTTLA_DATA_DIR", directory.toString());
    Wiring wiring =
        Wiring.open(Configuration.read(parser.parseArgs(flags), environment), _ -> {}, () -> false);
    Awaitility.await().until(wiring::reasonsNotReady, List::isEmpty);
    return new InProcessServer(
        wiring, new Api(URI.create("http://127.0.0.1:" + wiring.port()), HangTimeout.DURATION));
  }

  /** Returns the first Kafka address of the ready line. */
  String bootstrap() {
    String text = wiring.describeKafkaEndpoints().toString();
    assertThat(text).containsPattern(KAFKA_ADDRESS);
    return KAFKA_ADDRESS.matcher(text).results().findFirst().orElseThrow().group(1);
  }

  static Admin admin(String bootstrap) {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  KafkaProducer<String, String> producer(Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", bootstrap());
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  /** Posts JSON that is written with single quotes. */
  Api.Reply post(String path, String json) throws IOException, InterruptedException {
    return api.post(path, Api.parse(json.replace('\'', '"')));
  }

  /** See {@link Api#restore}. The body may use single quotes. */
  Api.Reply restore(String query, String json) throws IOException, InterruptedException {
    return api.awaitRestore(post("/restore?" + query, json));
  }

  Api.Reply restore(String json) throws IOException, InterruptedException {
    return restore("", json);
  }

  @Override
  public void close() throws IOException {
    api.close();
    wiring.close();
  }
}
