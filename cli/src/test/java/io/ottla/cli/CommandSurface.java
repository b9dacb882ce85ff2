package io.ottla.cli;

import io.ottla.testkit.stability.Surface;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Reads the stable commands from picocli's model. Levels are read from the help texts. */
final class CommandSurface {
  /** The bounds of a server setting, as the help of its option states them. */
  private static final Pattern RANGE = Pattern.compile("Range: (\\d+)(\\w*) to (\\d+)(\\w*)");

  private static final Map<String, Long> MILLIS =
      Map.of("s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);
  private static final Map<String, Long> BYTES =
      Map.of("KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "TiB", 1L << 40);

  private CommandSurface() {}

  /** Adds a command and its subcommands. A command that only groups others needs no level. */
  static void addTo(Surface surface, String name, CommandSpec command) {
    command
        .subcommands()
        .forEach((word, child) -> addTo(surface, name + " " + word, child.getCommandSpec()));
    String subject = "command " + name;
    String level = Surface.levelIn(String.join(" ", command.usageMessage().description()));
    boolean isGroup =
        !command.subcommands().isEmpty()
            && !(command.userObject() instanceof Runnable)
            && !(command.userObject() instanceof Callable);
    if (isGroup || !surface.declare(subject, level)) {
      return;
    }
    for (OptionSpec option : command.options()) {
      for (String flag : option.names()) {
        addArgument(surface, subject, flag, option);
      }
    }
    for (PositionalParamSpec positional : command.positionalParameters()) {
      addArgument(surface, subject, "argument " + positional.index().min(), positional);
    }
  }

  private static void addArgument(Surface surface, String command, String name, ArgSpec argument) {
    String subject = command + " " + name;
    String help = String.join(" ", argument.description());
    if (isRequired(argument)) {
      boolean isAlternative = argument.group() != null && argument.group().exclusive();
      surface.require(command, isAlternative ? "one of several options" : name);
    }
    if (!surface.declarePart(subject, Surface.levelIn(help))) {
      return;
    }
    if (argument.arity().min() > 0) {
      surface.require(subject, "a value");
    }
    if (argument.arity().max() > 0) {
      for (String label : argument.paramLabel().split("\\|", -1)) {
        surface.guarantee(subject, "accepts " + label);
      }
    }
    if (argument.isMultiValue()) {
      surface.guarantee(subject, "can be repeated");
    }
    if (argument.completionCandidates() != null) {
      for (String value : argument.completionCandidates()) {
        if (!value.startsWith("$(")) { // lists the names of resources
          surface.guarantee(subject, "accepts " + value);
        }
      }
    }
    Object fallback =
        argument.defaultValue() != null ? argument.defaultValue() : argument.initialValue();
    boolean isMachineSpecific = Path.of(System.getProperty("java.io.tmpdir")).equals(fallback);
    if (fallback != null && argument.arity().max() > 0 && !isMachineSpecific) {
      surface.guarantee(subject, "defaults to " + fallback);
    }
    for (var range : RANGE.matcher(help).results().toList()) {
      surface.require(subject, "minimum " + inSmallestUnit(range.group(1), range.group(2)));
      surface.require(subject, "maximum " + inSmallestUnit(range.group(3), range.group(4)));
    }
  }

  /** picocli also calls the arguments of an optional group required. */
  private static boolean isRequired(ArgSpec argument) {
    for (ArgGroupSpec group = argument.group(); group != null; group = group.parentGroup()) {
      if (group.multiplicity().min() == 0) {
        return false;
      }
    }
    return argument.required();
  }

  private static long inSmallestUnit(String number, String unit) {
    return Long.parseLong(number) * MILLIS.getOrDefault(unit, BYTES.getOrDefault(unit, 1L));
  }
}
