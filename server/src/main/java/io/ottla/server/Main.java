package io.ottla.server;

import io.ottla.platform.disk.IoFailure;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.InvalidConfigurationException;
import io.ottla.server.config.SettingFlags;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Entry point of {@code ./ottla serve}. Exits with 0 after a requested, clean shutdown, with 1 if
 * the server fails, and with 2 if the configuration is invalid.
 */
@Command(
    name = "./ottla serve",
    customSynopsis = "./ottla serve [OPTION...]",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Runs the server until it is stopped with Ctrl-C or SIGTERM.",
      "Stability: stable."
    },
    modelTransformer = SettingFlags.Transformer.class)
public final class Main implements Callable<Integer> {
  private static final String PARALLELISM_PROPERTY = "jdk.virtualThreadScheduler.parallelism";
  private static final int CARRIERS_PER_PROCESSOR = 2;

  @Spec private CommandSpec spec;

  @Option(
      names = TemporaryMode.FLAG,
      description =
          "For tests: use a new data directory, and delete it on exit. The server stops when its"
              + " standard input ends.")
  private boolean isTemporary;

  Main() {}

  public static void main(String[] arguments) {
    // Format numbers in responses, files and logs with ASCII digits, whatever the system locale.
    Locale.setDefault(Locale.ROOT);
    configureCarrierThreads();
    System.exit(SettingFlags.commandLine(new Main()).execute(arguments));
  }

  /**
   * Configures two carrier threads per processor, unless the parallelism is set explicitly. Must be
   * called before the first virtual thread is created.
   *
   * <p>The JVM does not preempt CPU-bound virtual threads, so with one carrier per processor a few
   * expensive requests can starve all others. With more carriers, the operating system time-slices
   * between them.
   */
  private static void configureCarrierThreads() {
    if (System.getProperty(PARALLELISM_PROPERTY) == null) {
      int carriers = CARRIERS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors();
      System.setProperty(PARALLELISM_PROPERTY, Integer.toString(carriers));
    }
  }

  @Override
  public Integer call() {
    Configuration configuration;
    try {
      configuration = Configuration.read(spec.commandLine().getParseResult(), System.getenv());
      if (isTemporary) {
        configuration =
            configuration.withDataDirectory(
                TemporaryMode.createDataDirectory(), TemporaryMode.FLAG);
      }
      new ServerFiles("serve", spec).checkAll(configuration);
      Logging.install(configuration);
    } catch (InvalidConfigurationException e) {
      return e.report(spec.commandLine().getErr());
    } catch (IOException e) {
      System.err.println("ottla: cannot start: " + IoFailure.reason(e));
      return 1;
    }
    RunningServer server = new RunningServer(configuration);
    if (isTemporary) {
      TemporaryMode.onEndOfInput(server::requestGracefulStop);
    }
    int exitCode = server.run();
    Logging.shutDown();
    if (exitCode == 0) {
      ClassArchive.saveIfRequested();
    }
    return exitCode;
  }
}
