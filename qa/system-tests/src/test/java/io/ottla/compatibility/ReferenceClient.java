package io.ottla.compatibility;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A third-party client or tool that tests run as a subprocess. Immutable.
 *
 * @param name the client's name in test reports
 * @param command the command line, to which each run appends its arguments
 */
public record ReferenceClient(String name, List<String> command) {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The directory into which {@code qa/checks/clients} installs the clients. */
  private static final Path INSTALL_DIRECTORY =
      Path.of("../../target").toAbsolutePath().normalize();

  /** Maps the scripts of a Kafka release to their main classes. */
  private static final Map<String, String> SCRIPTS =
      Map.of(
          "kafka-topics.sh", "TopicCommand",
          "kafka-get-offsets.sh", "GetOffsetShell",
          "kafka-console-producer.sh", "ConsoleProducer",
          "kafka-console-consumer.sh", "consumer.ConsoleConsumer",
          "kafka-consumer-groups.sh", "consumer.group.ConsumerGroupCommand");

  private static final Path NODE_MODULES = INSTALL_DIRECTORY.resolve("kafka-node/node_modules");

  /**
   * Returns a Python script from this module's {@code clients} directory. It runs on the system
   * interpreter, which has Debian's Kafka client packages.
   */
  static ReferenceClient python(String program) {
    return new ReferenceClient(program, List.of("/usr/bin/python3", scriptPath(program + ".py")));
  }

  /** Returns this module's librdkafka script, running on a current release of confluent-kafka. */
  static ReferenceClient confluentKafka() {
    return new ReferenceClient(
        "confluent_kafka",
        List.of(
            INSTALL_DIRECTORY.resolve("kafka-conda/bin/python").toString(),
            scriptPath("librdkafka.py")));
  }

  /** Returns a Node.js script from this module's {@code clients} directory. */
  static ReferenceClient node(String program) {
    return new ReferenceClient(
        program, List.of("env", "NODE_PATH=" + NODE_MODULES, "node", scriptPath(program + ".js")));
  }

  /** Returns the program that {@code qa/checks/clients} has built from {@code sarama.go}. */
  static ReferenceClient sarama() {
    return new ReferenceClient("sarama", List.of(INSTALL_DIRECTORY.resolve("sarama").toString()));
  }

  private static String scriptPath(String name) {
    return Path.of("clients", name).toAbsolutePath().toString();
  }

  /**
   * Returns a command-line tool of a Kafka release.
   *
   * @param release a Kafka version that {@code qa/checks/clients} installs
   * @param tool the main class, relative to {@code org.apache.kafka.tools}
   */
  static ReferenceClient kafkaTool(String release, String tool) {
    return kafkaClass(release, "org.apache.kafka.tools." + tool);
  }

  /** Returns a program of a Kafka release, given its fully qualified main class. */
  static ReferenceClient kafkaClass(String release, String mainClass) {
    String jarDirectory = "kafka-" + release;
    // Release 2.1.1 is installed without its dependencies, so it uses those of 4.0.2.
    return release.equals("2.1.1")
        ? java(mainClass, jarDirectory, "kafka-4.0.2")
        : java(mainClass, jarDirectory);
  }

  /** Returns a Kafka Connect worker, given the simple name of its main class. */
  static ReferenceClient kafkaConnect(String workerClass) {
    return kafkaClass("4.4.0", "org.apache.kafka.connect.cli." + workerClass);
  }

  /** Returns the directory from which Kafka Connect workers load connectors. */
  static Path pluginPath() {
    return INSTALL_DIRECTORY.resolve("kafka-connectors");
  }

  /** Returns a Kafka Streams application from this module's {@code clients} directory. */
  static ReferenceClient kafkaStreams(String program) {
    return java(scriptPath(program + ".java"), "kafka-streams", "kafka-4.4.0");
  }

  /** Returns the program that runs many of Kafka's tools in one JVM. */
  static ReferenceClient toolRunner() {
    return java(scriptPath("ToolRunner.java"), "kafka-" + ReferenceBroker.RELEASE);
  }

  private static ReferenceClient java(String program, String... directories) {
    String classPath =
        Stream.of(directories)
            .map(directory -> INSTALL_DIRECTORY.resolve(directory) + "/*")
            .collect(Collectors.joining(File.pathSeparator));
    return new ReferenceClient(
        program.substring(program.lastIndexOf('.') + 1) + " of " + directories[0],
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            // The first run creates a class data sharing archive, which speeds up later runs.
            "-XX:+AutoCreateSharedArchive",
            "-XX:SharedArchiveFile=" + INSTALL_DIRECTORY.resolve(directories[0] + ".jsa"),
            "-Xlog:disable",
            "-cp",
            classPath,
            program));
  }

  /** Returns a program whose main class is on the test class path. */
  static ReferenceClient testClass(Class<?> mainClass) {
    return new ReferenceClient(
        mainClass.getSimpleName(),
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            mainClass.getName()));
  }

  /** Returns a copy that runs through a launcher command, such as {@code ip netns exec}. */
  ReferenceClient launchedBy(List<String> launcher) {
    return new ReferenceClient(name, Stream.concat(launcher.stream(), command.stream()).toList());
  }

  static ReferenceClient kcat() {
    return new ReferenceClient("kcat", List.of("kcat"));
  }

  /** Writes the Kafka scripts that the manual uses into a directory, for a shell's {@code PATH}. */
  public static void writeKafkaScripts(Path directory) throws IOException {
    for (var script : SCRIPTS.entrySet()) {
      kafkaTool(ReferenceBroker.RELEASE, script.getValue())
          .writeScript(directory.resolve(script.getKey()));
    }
  }

  /** Writes an executable script that runs this client with the script's arguments. */
  public void writeScript(Path file) throws IOException {
    String quoted =
        command.stream().map(argument -> "'" + argument + "'").collect(Collectors.joining(" "));
    Files.writeString(file, "#!/bin/sh\nexec " + quoted + " \"$@\"\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /** Runs the client to completion with empty input and returns its standard output. */
  public String run(String... arguments) throws IOException, InterruptedException {
    return runWithInput("", arguments);
  }

  /**
   * Runs the client to completion with the given standard input.
   *
   * @return its standard output
   * @throws AssertionError if it does not exit with code 0 within three minutes
   */
  String runWithInput(String input, String... arguments) throws IOException, InterruptedException {
    Path stdoutFile = Files.createTempFile("client-", ".out");
    Path stderrFile = Files.createTempFile("client-", ".err");
    try {
      Process process =
          processBuilder(arguments)
              .redirectOutput(stdoutFile.toFile())
              .redirectError(stderrFile.toFile())
              .start();
      try (OutputStream stdin = process.getOutputStream()) {
        stdin.write(input.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        // The process exited before reading all input. Its exit code is checked below.
      }
      boolean exited = process.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      process.destroyForcibly().waitFor();
      String output = Files.readString(stdoutFile);
      if (!exited || process.exitValue() != 0) {
        throw new AssertionError(
            "%s %s: %s%n%s%n%s"
                .formatted(
                    name,
                    List.of(arguments),
                    exited ? "exit code " + process.exitValue() : "timed out",
                    output,
                    Files.readString(stderrFile)));
      }
      return output;
    } finally {
      Files.delete(stdoutFile);
      Files.delete(stderrFile);
    }
  }

  /**
   * Starts the client in the background. The caller reads standard output from the returned
   * process; standard error is inherited.
   */
  Process start(String... arguments) throws IOException {
    Process process =
        processBuilder(arguments).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  /**
   * Starts the client in the background, with standard output and standard error redirected to a
   * file.
   */
  public Process startWithLog(Path log, String... arguments) throws IOException {
    Process process =
        processBuilder(arguments).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  private ProcessBuilder processBuilder(String... arguments) {
    List<String> commandLine = new ArrayList<>(command);
    commandLine.addAll(List.of(arguments));
    return new ProcessBuilder(commandLine);
  }

  @Override
  public String toString() {
    return name;
  }
}
