package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same commands of Kafka's tools against Kafka and Ottla. Each succeeds on both, or Ottla
 * gives a reason.
 */
class ToolCommandsIT {
  private static final Path COMMANDS = Path.of("clients/tool-commands.txt");
  private static final Pattern LINE = Pattern.compile("(.+) ([=!])> ?(.*)");

  @TempDir private Path directory;

  private record Command(String text, boolean isRejected, Pattern output) {
    static Command parse(String line) {
      MatchResult match = LINE.matcher(line).results().findFirst().orElseThrow();
      return new Command(
          match.group(1), match.group(2).equals("!"), Pattern.compile(match.group(3)));
    }
  }

  private record Result(int exitCode, String output) {
    static Result parse(String line) {
      String[] parts = line.split(" ", 2);
      return new Result(Integer.parseInt(parts[0]), parts[1].strip());
    }

    /** Some tools print an exception and still exit with 0. */
    boolean succeeded() {
      return exitCode == 0 && !output.contains("Exception");
    }

    boolean matches(Command command) {
      return command.output().matcher(output).find();
    }
  }

  @Test
  void commandsSucceedOnKafka() throws IOException, InterruptedException {
    try (ReferenceBroker kafka = ReferenceBroker.start(directory)) {
      assertAll(
          kafka.bootstrapServers(),
          (command, result) ->
              result.succeeded() && (command.isRejected() || result.matches(command)));
    }
  }

  @Test
  void commandsSucceedOnOttlaOrFailWithReason() throws IOException, InterruptedException {
    try (KafkaCluster ottla = KafkaCluster.start(directory)) {
      assertAll(
          ottla.bootstrapServers(),
          (command, result) ->
              result.succeeded() != command.isRejected() && result.matches(command));
    }
  }

  private void assertAll(String bootstrap, BiPredicate<Command, Result> isExpected)
      throws IOException, InterruptedException {
    writePartitionFile("reassignment.json", "\"replicas\":[1]");
    writePartitionFile("offsets.json", "\"offset\":-1");
    List<Command> commands =
        Files.readAllLines(COMMANDS).stream()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(Command::parse)
            .toList();
    String[] arguments =
        commands.stream()
            .map(command ->
                command
                    .text()
                    .replace("@", "--bootstrap-server " + bootstrap)
                    .replace("$DIR", directory.toString()))
            .toArray(String[]::new);

    List<Result> results =
        ReferenceClient.toolRunner().run(arguments).lines().map(Result::parse).toList();

    assertThat(results).hasSameSizeAs(commands);
    assertThat(
            IntStream.range(0, commands.size())
                .filter(i -> !isExpected.test(commands.get(i), results.get(i)))
                .mapToObj(i -> commands.get(i).text() + ": " + results.get(i)))
        .as("commands with an unexpected result")
        .isEmpty();
  }

  private void writePartitionFile(String name, String field) throws IOException {
    Files.writeString(
        directory.resolve(name),
        "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,%s}]}".formatted(field));
  }
}
