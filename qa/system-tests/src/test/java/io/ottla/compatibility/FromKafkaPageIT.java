package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Kafka tool examples in {@code docs/kafka/from-kafka.md} against a fresh server and
 * checks their documented output. Only the ports are changed.
 */
class FromKafkaPageIT {
  private static final Path PAGE = Path.of("../../docs/kafka/from-kafka.md");
  private static final String END_OF_EXAMPLES = "## Differences from Kafka";

  /** Matches a fenced code block. Group 1 is the language and group 2 the content. */
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$");

  @TempDir private Path directory;

  @Test
  void kafkaToolsWorkAsDocumented() throws IOException, InterruptedException {
    ReferenceClient.writeKafkaScripts(directory);
    int port = FreePorts.find(1 + KafkaCluster.BROKERS).getFirst();
    try (ServerProcess _ = startServer(port)) {
      String output = "";
      for (CodeBlock block : readCodeBlocks()) {
        if (block.isOutput()) {
          assertThat(output).containsPattern(block.pattern());
        } else {
          output =
              runShell(block.text().replace("8080", "" + port).replace("9092", "" + (port + 1)));
        }
      }
    }
  }

  /** A code block that holds either commands or the expected output of the preceding commands. */
  private record CodeBlock(boolean isOutput, String text) {
    /**
     * Returns a regex that matches output containing this block's lines in order. Extra lines and
     * differences in column width are allowed, and … is a wildcard.
     */
    String pattern() {
      return text.lines()
          .map(line ->
              Stream.of(line.split("\\s+", -1))
                  .map(token -> Pattern.quote(token).replace("…", "\\E.*\\Q"))
                  .collect(Collectors.joining("\\s+")))
          .collect(Collectors.joining("\\s*\\R(?s:.*?)"));
    }
  }

  private static List<CodeBlock> readCodeBlocks() throws IOException {
    String page = Files.readString(PAGE);
    List<CodeBlock> blocks = new ArrayList<>();
    var matcher = CODE_BLOCK.matcher(page.substring(0, page.indexOf(END_OF_EXAMPLES)));
    while (matcher.find()) {
      blocks.add(new CodeBlock(matcher.group(1).equals("text"), matcher.group(2)));
    }
    assertThat(blocks).hasSizeGreaterThan(4);
    return blocks;
  }

  private ServerProcess startServer(int port) throws IOException, InterruptedException {
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    List<String> arguments =
        List.of(
            "--create-cluster",
            "--port",
            "" + port,
            "--kafka-port",
            "" + (port + 1),
            "--data-dir",
            "data");
    ServerProcess server =
        ServerProcess.start(
            new ServerProcess.Command(
                packaged.classPath(),
                packaged.jvmOptions(),
                arguments,
                directory,
                directory.resolve("server.log")),
            HangTimeout.DURATION);
    server.killAtExit();
    return server;
  }

  /** Runs the commands in a shell, asserts that all of them succeed, and returns their output. */
  private String runShell(String commands) throws IOException, InterruptedException {
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", commands)
            .redirectErrorStream(true);
    shell
        .environment()
        .merge("PATH", directory.toString(), (path, scripts) -> scripts + ":" + path);
    Process process = shell.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", commands, output).isZero();
    assertThat(output).as(commands).doesNotContain("\"code\":\"");
    return output;
  }
}
