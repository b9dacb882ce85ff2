package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.FreePorts;
import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every command that the page for Kafka's users shows for Kafka's tools works as it is printed
 * there, on a new server. Only the ports are others.
 */
class FromKafkaPageIT {
  private static final Path PAGE = Path.of("../../docs/from-kafka.md");
  private static final String FIRST_SECTION = "## Differences from Kafka";

  /** The scripts of a Kafka release, each with the class that it starts. */
  private static final Map<String, String> SCRIPTS =
      Map.of(
          "kafka-topics.sh", "TopicCommand",
          "kafka-console-producer.sh", "ConsoleProducer",
          "kafka-console-consumer.sh", "consumer.ConsoleConsumer",
          "kafka-consumer-groups.sh", "consumer.group.ConsumerGroupCommand");

  /** A block of the page: its language, and its lines. */
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$");

  @TempDir private Path directory;

  @Test
  void kafkasToolsWorkAsShown() throws IOException, InterruptedException {
    Judge.kcat().assumeInstalled();
    for (var script : SCRIPTS.entrySet()) {
      write(script.getKey(), Judge.kafkaTool("4.4.0", script.getValue()));
    }
    int port = FreePorts.find(1 + KafkaCluster.BROKERS).getFirst();
    try (ServerProcess _ = serve(port)) {
      String printed = "";
      for (Shown shown : shown()) {
        if (shown.isOutput()) {
          assertThat(printed).containsPattern(shown.pattern());
        } else {
          printed = run(shown.text().replace("8080", "" + port).replace("9092", "" + (port + 1)));
        }
      }
    }
  }

  /** A block that shows commands, or what the last ones print. */
  private record Shown(boolean isOutput, String text) {
    /**
     * Matches an output with these lines in this order. Other lines may be between them, columns
     * may be wider, and … is anything.
     */
    String pattern() {
      return text.lines()
          .map(
              line ->
                  Stream.of(line.split("\\s+", -1))
                      .map(word -> Pattern.quote(word).replace("…", "\\E.*\\Q"))
                      .collect(Collectors.joining("\\s+")))
          .collect(Collectors.joining("\\s*\\R(?s:.*?)"));
    }
  }

  private static List<Shown> shown() throws IOException {
    String page = Files.readString(PAGE);
    List<Shown> all = new ArrayList<>();
    var blocks = BLOCK.matcher(page.substring(0, page.indexOf(FIRST_SECTION)));
    while (blocks.find()) {
      all.add(new Shown(blocks.group(1).equals("text"), blocks.group(2)));
    }
    assertThat(all).hasSizeGreaterThan(4);
    return all;
  }

  private void write(String script, Judge tool) throws IOException {
    String command =
        tool.command().stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
    Path file = Files.writeString(directory.resolve(script), "exec " + command + " \"$@\"\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private ServerProcess serve(int port) throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    List<String> arguments =
        List.of("--port", "" + port, "--kafka-port", "" + (port + 1), "--data-dir", "data");
    ServerProcess server =
        ServerProcess.start(
            new ServerProcess.Command(
                packaged.classPath(),
                packaged.jvmOptions(),
                arguments,
                directory,
                directory.resolve("server.log")),
            Duration.ofMinutes(1));
    server.killAtExit();
    return server;
  }

  /** Types the commands into a shell, which ends at the first that fails; returns their output. */
  private String run(String commands) throws IOException, InterruptedException {
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", commands)
            .redirectErrorStream(true);
    shell.environment().merge("PATH", directory.toString(), (path, own) -> own + ":" + path);
    Process process = shell.start();
    process.getOutputStream().close();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", commands, printed).isZero();
    assertThat(printed).as(commands).doesNotContain("\"code\":\"");
    return printed;
  }
}
