package io.ottla.benchmarks.race;

import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code qa/benchmarks/race}: measures each entrant alone on the machine, with the same schedule.
 *
 * <p>The command starts a copy of itself for each entrant, so that no entrant gets a warmer load
 * generator than another. That copy has its own network and PID namespaces. Its servers are
 * therefore unreachable from outside, and end when it does.
 */
@Command(
    name = "qa/benchmarks/race",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Compares three Ottla nodes with Kafka and other systems. Takes about 20 minutes by"
          + " default, and requires Linux.",
      "Stability: internal."
    })
public final class KafkaComparisonBench implements Callable<Integer> {
  private static final String RESULTS_FILE = "results.tsv";
  private static final Pattern VERSION = Pattern.compile("\\d+(\\.\\d+)+");

  /** The clients of PostgreSQL, RabbitMQ and NATS, which only the measuring copy loads. */
  private static final String CLIENT_JARS = "qa/tools/target/race-clients/*";

  /** Gives {@code ip netns} a private directory, and then runs the remaining arguments. */
  private static final String NAMESPACE_SETUP =
      "mount -t tmpfs tmpfs /run && ip link set lo up && exec \"$@\"";

  @Spec private CommandSpec spec;

  @Option(
      names = "--scenario",
      paramLabel = "<name>",
      split = ",",
      defaultValue = "standard",
      completionCandidates = Scenarios.class,
      description =
          "Scenarios or sets of scenarios, in order: ${COMPLETION-CANDIDATES}. Default:"
              + " ${DEFAULT-VALUE}.")
  private List<String> scenarioNames = List.of();

  @Option(
      names = "--entrant",
      paramLabel = "<name>",
      split = ",",
      description =
          "Systems to measure, in order. Default: kafka, ottla, kafka-fsync"
              + " (log.flush.interval.messages=1) and ottla-single (one process). The others are"
              + " ottla-small (the smallest memory), and postgres, rabbitmq and nats, whose"
              + " programs must be on the PATH.")
  private List<Entrant> entrants =
      List.of(Entrant.KAFKA, Entrant.OTTLA, Entrant.KAFKA_FSYNC, Entrant.OTTLA_SINGLE);

  @Mixin private RaceOptions options;

  @Option(
      names = "--report",
      paramLabel = "<file>",
      description = "Print the report for the results file of an earlier run, without measuring.")
  private @Nullable Path savedResults;

  @Option(
      names = "--update-docs",
      description =
          "Replace a table of docs/performance.md. Requires the standard scenarios of the default"
              + " entrants, --scenario queues --entrant ottla,rabbitmq,postgres,nats, or"
              + " --scenario reading,many-partitions --entrant ottla,kafka.")
  private boolean updateDocs;

  /** Set in the copy that measures one entrant: the entrant, and the directory of the run. */
  @Option(names = "--measure", hidden = true)
  private Map<Entrant, Path> assignment = Map.of();

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.exit(new CommandLine(new KafkaComparisonBench()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, ComparisonScenario> scenarios = selectScenarios();
    if (!assignment.isEmpty()) {
      Map.Entry<Entrant, Path> assigned = assignment.entrySet().iterator().next();
      return measure(assigned.getKey(), scenarios, assigned.getValue()) ? 0 : 1;
    }
    Path file = savedResults == null ? measureAll() : savedResults;
    Results results = Results.read(file);
    System.out.print(Report.details(results) + Report.targets(results));
    if (!results.failures().isEmpty()) {
      System.err.println("failed: " + String.join(", ", results.failures()));
      return 1;
    }
    if (updateDocs) {
      PerformancePage.update(RaceOptions.HOME.resolve("docs"), file);
    }
    return 0;
  }

  private Map<String, ComparisonScenario> selectScenarios() {
    try {
      return new Scenarios().select(scenarioNames, entrants);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** Measures the entrants one after another, and returns the results file. */
  private Path measureAll() throws IOException, InterruptedException {
    // Builds Ottla if necessary, which may need the network.
    Commands.run(List.of(options.launcher.toAbsolutePath().toString(), "serve", "--help"));
    Commands.run(List.of("bash", "-c", "hash unshare ip nft tc ping python3"));
    String description = options.describeRun() + describeVersions();
    Path parent = Files.createDirectories(Path.of("ottla-data").toAbsolutePath());
    Path directory = Files.createTempDirectory(parent, "race-");
    Path file = directory.resolve(RESULTS_FILE);
    Results.create(file, description);
    System.err.println("writing results to " + file);
    for (Entrant entrant : entrants) {
      Process process = new ProcessBuilder(measureCommand(entrant, directory)).inheritIO().start();
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
      if (process.waitFor() != 0) {
        Results.appendFailure(file, entrant.toString());
      }
      Commands.run(
          List.of(
              "rm",
              "-rf",
              directory.resolve(entrant + "/" + SystemUnderTest.DATA_DIRECTORY).toString()));
      new BlockDevice(directory).sync();
    }
    return file;
  }

  private List<String> measureCommand(Entrant entrant, Path directory) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("unshare", "--net", "--pid", "--mount-proc", "--kill-child"));
    if (!"root".equals(System.getProperty("user.name"))) {
      command.add("--map-root-user");
    }
    command.addAll(List.of("sh", "-c", NAMESPACE_SETUP, "sh"));
    List<String> classPath = new ArrayList<>(options.clientJars());
    classPath.add(System.getProperty("java.class.path"));
    classPath.add(RaceOptions.HOME.resolve(CLIENT_JARS).toString());
    JavaProgram self =
        new JavaProgram(
            String.join(":", classPath),
            KafkaComparisonBench.class.getName(),
            List.of(
                "-Xms512m",
                "-Xmx512m",
                "--enable-native-access=ALL-UNNAMED",
                "-Dottla.home=" + RaceOptions.HOME,
                "-Dlogback.configurationFile=io/ottla/torture/logback.xml"));
    command.addAll(self.command(spec.commandLine().getParseResult().originalArgs()));
    command.addAll(List.of("--measure", entrant + "=" + directory));
    return command;
  }

  private SystemUnderTest newSystem(Entrant entrant, MachineNetwork network, Path directory) {
    return switch (entrant) {
      case KAFKA, KAFKA_FSYNC -> new KafkaBrokers(entrant, network, directory, options);
      case OTTLA, OTTLA_SINGLE, OTTLA_SMALL ->
          new OttlaNodes(entrant, network, directory, options.launcher);
      case POSTGRES -> new PostgresNodes(network, directory);
      case RABBITMQ -> new RabbitNodes(network, directory);
      case NATS -> new NatsNodes(network, directory);
    };
  }

  /** Names the versions of the installed servers. Throws if one is missing. */
  private String describeVersions() throws IOException, InterruptedException {
    StringBuilder text = new StringBuilder();
    for (Entrant entrant : entrants) {
      if (!entrant.versionCommand().isEmpty()) {
        String output = Commands.run(entrant.versionCommand());
        Matcher version = VERSION.matcher(output.strip().lines().toList().getLast());
        if (!version.find()) {
          throw new IOException(entrant.versionCommand() + " printed no version: " + output);
        }
        text.append(" %s: version %s.".formatted(entrant.title(), version.group()));
      }
    }
    return text.toString();
  }

  /** Returns whether all scenarios succeeded. A failed scenario does not stop the others. */
  private boolean measure(
      Entrant entrant, Map<String, ComparisonScenario> scenarios, Path directory)
      throws IOException, InterruptedException {
    scenarios.values().removeIf(scenario -> !scenario.appliesTo(entrant));
    if (scenarios.isEmpty()) {
      return true;
    }
    Path own = Files.createDirectories(directory.resolve(entrant.toString()));
    boolean succeeded = true;
    try (MachineNetwork network = MachineNetwork.create(entrant.nodes());
        SystemUnderTest system = newSystem(entrant, network, own)) {
      system.start();
      ComparisonHarness harness =
          new ComparisonHarness(system, options, directory.resolve(RESULTS_FILE));
      for (Map.Entry<String, ComparisonScenario> scenario : scenarios.entrySet()) {
        try {
          harness.run(scenario.getKey(), scenario.getValue());
        } catch (IOException | RuntimeException e) {
          System.err.printf(
              "%s %s failed: %s; the server logs are in %s%n", entrant, scenario.getKey(), e, own);
          succeeded = false;
          system.checkAlive();
        }
      }
    }
    return succeeded;
  }
}
