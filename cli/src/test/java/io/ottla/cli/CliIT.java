package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cli.CliProcess.Result;
import io.ottla.testkit.HangTimeout;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("one test creates a second cluster")
class CliIT {
  private static final int COPIES = 12;

  /** Lines that parsing or normalization would alter. */
  private static final String EDGE_CASE_LINES =
      """
      plain text
      {"spaces" : [ 1,\t2 ] , "n": 1.50e+3 }
        {"around": true} \s
      "\\u00e9 \u00e9 \\n"

      null
      12345678901234567890.000
      {"a":1,"a":2}
      [}
      %v %k \\n
      """;

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @TempDir static Path directory;
  private static CliProcess cli;
  private static Path earthquakes;

  @BeforeAll
  static void connect() throws IOException {
    cli = CliProcess.forServer(SERVER.process(), directory);
    Path sample = Path.of(System.getProperty("ottla.root", ".."), "examples", "earthquakes.ndjson");
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    for (int i = 0; i < COPIES; i++) {
      lines.write(Files.readAllBytes(sample));
    }
    earthquakes = Files.write(directory.resolve("earthquakes"), lines.toByteArray());
  }

  private static Result runSuccessfully(String... arguments) throws IOException {
    Result result = cli.run(arguments);
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result;
  }

  private static void produce(Path stdinFile, String... arguments) throws IOException {
    Result result = cli.runWithText(Files.readString(stdinFile), Map.of(), arguments);
    assertThat(result.exitCode()).as(result.err()).isZero();
  }

  private static void produceInChildProcess(Path stdinFile, String... arguments)
      throws IOException, InterruptedException {
    Result result = cli.runWithInput(stdinFile, arguments);
    assertThat(result.exitCode()).as(result.err()).isZero();
  }

  @Test
  @Tag("merge")
  void createsVerifiesAndRestoresBackup() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "saved", "--partitions", "3");
    produce(earthquakes, "produce", "saved");
    Path original = directory.resolve("backup");
    String copy = directory.resolve("copy").toString();

    runSuccessfully("backup", "now", "--cluster", "c1", "--to", original.toString());
    runSuccessfully("backup", "copy", original.toString(), copy);
    try (var files = Files.walk(original)) {
      Path largest =
          files.max(Comparator.comparingLong(file -> file.toFile().length())).orElseThrow();
      byte[] bytes = Files.readAllBytes(largest);
      bytes[bytes.length / 2] ^= 1;
      Files.write(largest, bytes);
    }
    Result verifyCorrupt = cli.run("backup", "verify", original.toString());
    Result verifyIntact = runSuccessfully("backup", "verify", copy);
    runSuccessfully("restore", "--from", copy, "--topic", "saved", "--as", "restored");

    assertThat(verifyIntact.lines().getFirst()).startsWith("intact: cluster c1 at ");
    assertThat(verifyCorrupt.exitCode()).isEqualTo(1);
    assertThat(verifyCorrupt.err()).contains("checksum");

    long count = Files.readAllLines(earthquakes).size();
    Result consumed = runSuccessfully("consume", "restored", "-c", Long.toString(count));
    assertThat(Files.mismatch(earthquakes, consumed.out())).isEqualTo(-1);
  }

  @Test
  @Tag("merge")
  void keylessLinesRoundTripUnchangedAndInOrder() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "quakes", "--partitions", "3");

    produceInChildProcess(earthquakes, "produce", "quakes");
    long count = Files.readAllLines(earthquakes).size();
    Path emptyInput = Files.writeString(directory.resolve("nothing"), "");
    Result consumed = cli.runWithInput(emptyInput, "consume", "quakes", "-c", Long.toString(count));

    assertThat(count).isGreaterThan(20_000);
    assertThat(Files.mismatch(earthquakes, consumed.out())).isEqualTo(-1);
  }

  @Test
  void edgeCaseLinesRoundTripUnchanged() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "odd", "--partitions", "1");
    Path input = Files.writeString(directory.resolve("odd"), EDGE_CASE_LINES);

    produceInChildProcess(input, "produce", "odd");

    assertThat(new String(runSuccessfully("consume", "odd").bytes(), StandardCharsets.UTF_8))
        .isEqualTo(EDGE_CASE_LINES);
  }

  @Test
  @Tag("merge")
  void keyedLinesAreConsumedOnceAndInOrderPerKey() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "several", "--partitions", "5");
    List<String> numbered =
        IntStream.range(0, 10_000)
            .mapToObj(i -> "{\"id\":" + i % 97 + ",\"n\":" + i + "}")
            .toList();
    Path file = Files.write(directory.resolve("numbered"), numbered);

    runSuccessfully("produce", "several", file.toString(), "--key-pointer", "/id");
    List<String> consumed = runSuccessfully("consume", "several").lines();

    assertThat(consumed).hasSameSizeAs(numbered);
    assertThat(groupById(consumed)).isEqualTo(groupById(numbered));
  }

  private static Map<String, List<String>> groupById(List<String> lines) {
    return lines.stream()
        .collect(Collectors.groupingBy(line -> line.substring(0, line.indexOf(','))));
  }

  @Test
  @Tag("merge")
  void keylessLinesUseAllPartitionsAndKeepTotalOrder() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "keyless", "--partitions", "3");
    List<String> numbers = IntStream.range(0, 10_000).mapToObj(String::valueOf).toList();

    produce(Files.write(directory.resolve("numbers"), numbers), "produce", "keyless");

    assertThat(runSuccessfully("consume", "keyless").lines()).isEqualTo(numbers);
    for (String partition : List.of("0", "1", "2")) {
      assertThat(runSuccessfully("consume", "keyless", "-p", partition).lines())
          .isNotEmpty()
          .isSortedAccordingTo((a, b) -> Integer.compare(Integer.parseInt(a), Integer.parseInt(b)));
    }
  }

  @Test
  void groupResumesFromCommittedOffsetAndCanBeReset() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "shared", "--partitions", "1");
    List<String> numbers = IntStream.range(0, 50).mapToObj(String::valueOf).toList();
    produce(Files.write(directory.resolve("fifty"), numbers), "produce", "shared");

    Result first = runSuccessfully("consume", "shared", "-g", "g", "-c", "20");
    Result second = runSuccessfully("consume", "shared", "-g", "g");
    Result third = runSuccessfully("consume", "shared", "-g", "g");
    Result dryRun =
        runSuccessfully("offset", "reset", "-g", "g", "-t", "shared", "--to", "earliest");
    Result unchanged = runSuccessfully("offset", "show", "-g", "g", "-t", "shared");
    runSuccessfully(
        "offset", "reset", "-g", "g", "-t", "shared", "--to-offset", "0:45", "--execute", "--yes");
    Result fourth = runSuccessfully("consume", "shared", "-g", "g");

    assertThat(first.lines()).isEqualTo(numbers.subList(0, 20));
    assertThat(second.lines()).isEqualTo(numbers.subList(20, 50));
    assertThat(third.lines()).isEmpty();
    assertThat(dryRun.lines()).last().asString().matches("shared +0 +50 +0");
    assertThat(unchanged.lines()).last().asString().matches("shared +0 .* 50 +50 +0");
    assertThat(fourth.lines()).isEqualTo(numbers.subList(45, 50));
  }

  @Test
  @Tag("merge")
  void followWithGroupCommitsPrintedEventsOnTermination() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "followed", "--partitions", "1");
    Path file = Files.writeString(directory.resolve("two"), "1\n2\n");
    produce(file, "produce", "followed");

    Process consumer = cli.start("consume", "followed", "-g", "f", "--follow");
    try (BufferedReader out = consumer.inputReader()) {
      assertThat(out.readLine()).isEqualTo("1");
      assertThat(out.readLine()).isEqualTo("2");
      consumer.destroy();
      assertThat(consumer.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      consumer.destroyForcibly();
    }

    assertThat(runSuccessfully("consume", "followed", "-g", "f").lines()).isEmpty();
    assertThat(runSuccessfully("group", "list").lines())
        .anyMatch(line -> line.matches("f .*empty +0 .*"));
  }

  @Test
  @Tag("merge")
  void interruptedProduceReportsWhereToContinue() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "resumed", "--partitions", "1");
    Process producer = cli.start("produce", "resumed", "--skip", "1");
    try (var input = producer.outputWriter()) {
      input.write("header\n1\n2\nunfin");
      input.flush();
      runSuccessfully("consume", "resumed", "--follow", "-c", "2");

      producer.toHandle().destroy();

      assertThat(producer.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(producer.exitValue()).isEqualTo(5);
      assertThat(producer.errorReader().readAllAsString())
          .contains("2 events committed", "--skip 3");
    } finally {
      producer.destroyForcibly();
    }
    Path file = Files.writeString(directory.resolve("resumed"), "header\n1\n2\nunfinished\n");
    produce(file, "produce", "resumed", "--skip", "3");
    assertThat(runSuccessfully("consume", "resumed").lines())
        .containsExactly("1", "2", "unfinished");
  }

  @Test
  @Tag("merge")
  void followWithoutGroupPrintsNewEvents() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "live", "--partitions", "3");

    Process consumer = cli.start("consume", "live", "--follow", "-c", "2");
    try (BufferedReader out = consumer.inputReader()) {
      produce(Files.writeString(directory.resolve("live-lines"), "1\n2\n"), "produce", "live");

      assertThat(List.of(out.readLine(), out.readLine())).containsExactlyInAnyOrder("1", "2");
      assertThat(consumer.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(consumer.exitValue()).isZero();
    } finally {
      consumer.destroyForcibly();
    }
  }

  @Test
  @Tag("merge")
  void consumeExitsQuietlyWhenStdoutIsClosed() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "long", "--partitions", "2");
    produce(earthquakes, "produce", "long");

    Process consume = cli.start("consume", "long");
    try (BufferedReader out = consume.inputReader()) {
      assertThat(out.readLine()).startsWith("{");
    }

    assertThat(consume.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(consume.exitValue()).isZero();
    assertThat(consume.errorReader().lines()).isEmpty();
  }

  @Test
  @Tag("merge")
  void idleFollowExitsQuietlyWhenStdoutIsClosed() throws IOException, InterruptedException {
    runSuccessfully("topic", "create", "quiet", "--partitions", "1");
    produce(Files.writeString(directory.resolve("one"), "1\n"), "produce", "quiet");
    for (String[] command :
        new String[][] {
          {"consume", "quiet", "--follow"}, {"consume", "quiet", "--follow", "-g", "quiet"}
        }) {
      Process consumer = cli.start(command);
      try (BufferedReader out = consumer.inputReader()) {
        assertThat(out.readLine()).isEqualTo("1");
      }

      assertThat(consumer.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(consumer.exitValue()).isZero();
      assertThat(consumer.errorReader().lines()).isEmpty();
    }
  }

  @Test
  @Tag("merge")
  void adminCommandsWorkAgainstRealServer() throws IOException, InterruptedException {
    runSuccessfully("cluster", "create", "c3");
    try {
      administerClusterOfThreeBrokers();
    } finally {
      await().until(() -> cli.run("cluster", "delete", "c3", "--yes").exitCode() == 0);
    }
  }

  private static void administerClusterOfThreeBrokers() throws IOException {
    runSuccessfully(
        "topic", "create", "t1", "--cluster", "c3", "--retention", "30m", "--compression", "zstd");
    runSuccessfully("topic", "alter", "t1", "--cluster", "c3", "--partitions", "4");
    Result described = runSuccessfully("topic", "describe", "t1", "--cluster", "c3");
    runSuccessfully("broker", "stop", "c3", "2", "--mode", "crash");
    Result stopped = runSuccessfully("cluster", "describe", "c3");
    runSuccessfully("broker", "start", "c3", "2");
    runSuccessfully("topic", "delete", "--yes", "t1", "--cluster", "c3");
    Result describeDeleted = cli.run("topic", "describe", "t1", "--cluster", "c3");
    // The Raft groups whose leader was on the crashed broker need time to elect a new one.
    Result status = await().until(() -> cli.run("status"), result -> result.exitCode() == 0);

    assertThat(described.lines()).anyMatch(line -> line.matches("t1 +c3 +4 +0 +30 min .*zstd"));
    assertThat(stopped.lines()).anyMatch(line -> line.contains("── broker 2: stopped"));
    assertThat(describeDeleted.exitCode()).isEqualTo(3);
    assertThat(describeDeleted.err()).startsWith("ottla: ").endsWith("(topic_not_found)\n");
    assertThat(status.lines()).anyMatch(line -> line.contains("yes"));
  }
}
