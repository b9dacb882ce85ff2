package io.ottla.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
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
 * The program {@code ./ottla config}, which takes the options of {@code ./ottla serve}. Exit codes:
 * 0 if a server could use the settings, otherwise 2.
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
      "A comment behind each setting says where its value comes from."
    },
    modelTransformer = SettingFlags.Transformer.class)
public final class ConfigMain implements Callable<Integer> {
  @Spec private CommandSpec spec;

  ConfigMain() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    System.exit(SettingFlags.commandLine(new ConfigMain()).execute(arguments));
  }

  /** Reads the tokens and certificates as a server does, whose warnings are printed, too. */
  private static void checkFiles(Configuration configuration) throws IOException {
    ((Logger) LoggerFactory.getLogger("io.ottla")).setLevel(Level.WARN);
    SecuritySetup.open(configuration).close();
    var _ = NodeJoin.identity(configuration);
  }

  @Override
  public Integer call() {
    try {
      Configuration configuration =
          Configuration.read(spec.commandLine().getParseResult(), System.getenv());
      checkFiles(configuration);
      PrintWriter out = spec.commandLine().getOut();
      configuration.lines().forEach(out::println);
      return CommandLine.ExitCode.OK;
    } catch (InvalidConfigurationException e) {
      return e.report(spec.commandLine().getErr());
    } catch (IOException e) {
      spec.commandLine().getErr().println("ottla: " + StartFailure.reason(e));
      return CommandLine.ExitCode.USAGE;
    }
  }
}
