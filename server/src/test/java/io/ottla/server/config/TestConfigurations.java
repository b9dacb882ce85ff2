package io.ottla.server.config;

import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Reads a configuration without a command. */
public final class TestConfigurations {
  private TestConfigurations() {}

  /** Returns the configuration for the given flags, without environment variables. */
  public static Configuration of(String... flags) throws InvalidConfigurationException {
    return read(Map.of(), flags);
  }

  static Configuration read(Map<String, String> environment, String... flags)
      throws InvalidConfigurationException {
    CommandSpec command = new SettingFlags.Transformer().transform(CommandSpec.create());
    return Configuration.read(new CommandLine(command).parseArgs(flags), environment);
  }
}
