package io.ottla.server.config;

import io.ottla.platform.result.NameSuggester;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Defines a command-line flag for each setting, and reads the parsed flags. Stateless. */
public final class SettingFlags {
  private static final String CONFIG_FLAG = "--config";

  /**
   * Adds the flags to a command that declares this class as its model transformer. It is kept
   * minimal because the JVM's startup cache excludes classes that implement a picocli interface.
   */
  public static final class Transformer implements IModelTransformer {
    @Override
    public CommandSpec transform(CommandSpec command) {
      return addOptions(command);
    }
  }

  private static final Pattern RANGE = Pattern.compile("from (\\w+ to \\w+)");

  private SettingFlags() {}

  /**
   * Creates the parser for a command. It reports invalid arguments with a short message instead of
   * the full usage.
   */
  public static CommandLine commandLine(Object command) {
    return new CommandLine(command)
        .setParameterExceptionHandler((e, _) ->
            new InvalidConfigurationException(List.of(errorMessage(e)))
                .report(e.getCommandLine().getErr()));
  }

  private static String errorMessage(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unmatched) {
      String argument = unmatched.getUnmatched().getFirst();
      return "unknown option "
          + argument
          + NameSuggester.hint(argument, e.getCommandLine().getCommandSpec().optionsMap().keySet());
    }
    return String.valueOf(e.getMessage());
  }

  private static CommandSpec addOptions(CommandSpec command) {
    command.addOption(
        OptionSpec.builder(CONFIG_FLAG)
            .type(String.class)
            .paramLabel("FILE")
            .description(
                "The YAML configuration file. Flags and environment variables override it.")
            .build());
    Settings.all().forEach(setting -> command.addOption(option(setting)));
    return command;
  }

  /** Returns the option for a setting. */
  static OptionSpec option(Setting<?> setting) {
    ValueType<?> type = setting.type();
    List<String> description = new ArrayList<>(List.of(setting.description()));
    RANGE
        .matcher(type.description())
        .results()
        .forEach(range -> description.add("Range: " + range.group(1)));
    setting.defaultText().ifPresent(text -> description.add("Default: " + text));
    description.add(setting.stability().helpText());
    OptionSpec.Builder option =
        OptionSpec.builder(setting.flag())
            .paramLabel(type.label())
            .completionCandidates(type.choices().isEmpty() ? null : type.choices())
            .description(
                description.stream().map(line -> line.replace("%", "%%")).toArray(String[]::new));
    if (type.shape() != ValueType.Shape.SCALAR) {
      return option.type(List.class).auxiliaryTypes(String.class).arity("1").build();
    }
    option.type(String.class);
    return type.isFlag() ? option.arity("0..1").fallbackValue("true").build() : option.build();
  }

  /** Returns the configuration file given by {@code --config}, or else by {@code OTTLA_CONFIG}. */
  static Optional<Path> configFile(ParseResult flags, Map<String, String> environment) {
    String variable = environment.getOrDefault(SettingVariables.CONFIG_VARIABLE, "");
    return valuesOf(flags, CONFIG_FLAG)
        .map(List::getFirst)
        .or(() -> Optional.of(variable).filter(name -> !name.isEmpty()))
        .map(Path::of);
  }

  /** Returns the raw values of the settings that are given as flags. */
  static Map<Setting<?>, RawSettingValue> read(ParseResult flags) {
    Map<Setting<?>, RawSettingValue> values = new LinkedHashMap<>();
    for (Setting<?> setting : Settings.all()) {
      valuesOf(flags, setting.flag())
          .ifPresent(texts -> values.put(setting, RawSettingValue.of(setting.flag(), texts)));
    }
    return values;
  }

  private static Optional<List<String>> valuesOf(ParseResult flags, String flag) {
    @Nullable OptionSpec option = flags.matchedOption(flag);
    return Optional.ofNullable(option).map(OptionSpec::stringValues);
  }
}
