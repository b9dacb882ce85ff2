package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.stability.Surface;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

class CommandSurfaceTest {
  private static final String STABLE = "Stability: stable.";
  private static final String EXPERIMENTAL = "Stability: experimental.";

  @Test
  void commandNeedsALevelUnlessItOnlyGroupsOthers() {
    CommandSpec group = CommandSpec.create().addSubcommand("list", command("Lists."));

    assertThat(surface(group).errors())
        .singleElement()
        .asString()
        .startsWith("command c list must");
  }

  @Test
  void detectsRemovedOrLoweredCommand() {
    CommandSpec group = CommandSpec.create().addSubcommand("list", command(STABLE));
    CommandSpec renamed = CommandSpec.create().addSubcommand("show", command(STABLE));

    assertThat(changes(group, renamed)).singleElement().asString().endsWith("command c list");
    assertThat(changes(command(STABLE), command(EXPERIMENTAL))).hasSize(1);
    assertThat(changes(command(EXPERIMENTAL), command(STABLE))).isEmpty();
  }

  @Test
  void detectsIncompatibleChangesToAnOption() {
    assertThat(changesTo(option().names("--delay", "-w"))).anyMatch(c -> c.endsWith("--wait"));
    assertThat(changesTo(option().names("--wait"))).anyMatch(c -> c.endsWith("-w"));
    assertThat(changesTo(option().paramLabel("N"))).anyMatch(c -> c.endsWith("accepts DURATION"));
    assertThat(changesTo(option().defaultValue("2s"))).anyMatch(c -> c.endsWith("defaults to 1s"));
    assertThat(changesTo(option().completionCandidates(List.of())))
        .anyMatch(c -> c.endsWith("off"));
    assertThat(changesTo(option().description(EXPERIMENTAL))).anyMatch(c -> c.endsWith("--wait"));
    assertThat(changesTo(option().description("Range: 1s to 59m")))
        .anyMatch(c -> c.contains("maximum"));
    assertThat(changesTo(option().defaultValue(null).required(true)))
        .contains("new requirement: command c requires --wait");
  }

  @Test
  void detectsNewRequiredArgument() {
    var argument = PositionalParamSpec.builder().index("0").required(true).build();

    assertThat(changes(command(STABLE), command(STABLE).addPositional(argument)))
        .containsExactly("new requirement: command c requires argument 0");
  }

  @Test
  void allowsCompatibleChanges() {
    CommandSpec withTrial = command(STABLE).addOption(option().description(EXPERIMENTAL).build());

    assertThat(changes(command(STABLE), command(STABLE).addOption(option().build()))).isEmpty();
    assertThat(changes(withTrial, command(STABLE))).isEmpty();
    assertThat(changesTo(option().names("--wait", "-w", "--delay"))).isEmpty();
    assertThat(changesTo(option().description("Range: 500ms to 2d"))).isEmpty();
  }

  private static OptionSpec.Builder option() {
    return OptionSpec.builder("--wait", "-w")
        .type(String.class)
        .paramLabel("DURATION")
        .defaultValue("1s")
        .completionCandidates(List.of("off"))
        .description("Range: 1s to 1h");
  }

  private static CommandSpec command(String description) {
    CommandSpec command = CommandSpec.create();
    command.usageMessage().description(description);
    return command;
  }

  private static List<String> changesTo(OptionSpec.Builder option) {
    return changes(
        command(STABLE).addOption(option().build()), command(STABLE).addOption(option.build()));
  }

  private static List<String> changes(CommandSpec before, CommandSpec after) {
    return surface(after).breakingChangesSince(surface(before).lines());
  }

  private static Surface surface(CommandSpec command) {
    Surface surface = new Surface();
    CommandSurface.addTo(surface, "c", command);
    return surface;
  }
}
