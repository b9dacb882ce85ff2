package io.ottla.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.ottla.platform.disk.IoFailure;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.InvalidConfigurationException;
import io.ottla.server.config.SettingFlags;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Entry point of {@code ./ottla config}, which accepts the same options as {@code ./ottla serve}.
 * Exits with 0 if the configuration is valid, and with 2 otherwise.
 */
@Command(
    name = "./ottla config",
    customSynopsis = "./ottla config [OPTION...]",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    description = {
      "Prints the settings that ./ottla serve would use with these options, as a configuration"
          + " file.",
      "A comment after each setting shows the source of its value.",
      "Stability: stable."
    },
    modelTransformer = SettingFlags.Transformer.class)
public final class ConfigMain implements Callable<Integer> {
  @Spec private CommandSpec spec;

  ConfigMain() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.exit(SettingFlags.commandLine(new ConfigMain()).execute(arguments));
  }

  /** Loads the tokens and certificates as the server would, and logs the same warnings. */
  private static void checkFiles(Configuration configuration) throws IOException {
    ((Logger) LoggerFactory.getLogger("io.ottla")).setLevel(Level.WARN);
    SecuritySetup.open(configuration).close();
  }

  @Override
  public Integer call() {
    try {
      Configuration configuration =
          Configuration.read(spec.commandLine().getParseResult(), System.getenv());
      new ServerFiles("config", spec).checkTokens(configuration);
      checkFiles(configuration);
      PrintWriter out = spec.commandLine().getOut();
      configuration.toYamlLines().forEach(out::println);
      return CommandLine.ExitCode.OK;
    } catch (InvalidConfigurationException e) {
      return e.report(spec.commandLine().getErr());
    } catch (IOException e) {
      spec.commandLine().getErr().println("ottla: " + IoFailure.reason(e));
      return CommandLine.ExitCode.USAGE;
    }
  }
}
