package io.ottla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.stability.Stability;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

class SettingFlagsTest {
  private static final Setting<Boolean> SETTING =
      new Setting<>(
          "a.b_c", Stability.EXPERIMENTAL, ValueType.bool(), Optional.of("false"), "100 % sure.");

  @ParameterizedTest
  @CsvSource({"--a-b-c,true", "--a-b-c=true,true", "--a-b-c=false,false"})
  void booleanFlagWithoutValueMeansTrue(String argument, String expected) {
    CommandLine command =
        new CommandLine(CommandSpec.create().addOption(SettingFlags.option(SETTING)));

    var flags = command.parseArgs(argument);

    assertThat(flags.matchedOption("--a-b-c").stringValues()).isEqualTo(List.of(expected));
    assertThat(command.getUsageMessage())
        .contains("100 % sure.", "Default: false", "Stability: experimental.");
  }
}
