package io.ottla.cli.terminal;

import io.ottla.client.admin.OttlaAdmin;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Base class of commands that call the admin API and print the result. */
public abstract class AdminCommand extends ServerCommand {

  @Override
  public final Integer call() {
    try (OttlaAdmin admin = new OttlaAdmin(server())) {
      int exitCode = run(admin);
      console().flush();
      return exitCode;
    }
  }

  /** Runs the command and returns an {@link ExitCode} constant. */
  protected abstract int run(OttlaAdmin admin);

  /**
   * Prompts the user for confirmation, unless {@code --yes} is set or the console is not
   * interactive.
   *
   * @param promptSupplier called only if the user can be prompted; may return null to skip the
   *     prompt
   * @throws CommandFailure if the user declines
   */
  protected final void confirm(
      Confirmation confirmation, Supplier<@Nullable String> promptSupplier) {
    String prompt =
        confirmation.isConfirmed() || !console().isInteractive() ? null : promptSupplier.get();
    if (prompt != null && !console().confirm(prompt)) {
      throw CommandFailure.failed("nothing was changed");
    }
  }

  /**
   * Prints a success message, plus an empty object with {@code --json}, and returns {@link
   * ExitCode#OK}.
   */
  protected final int reportSuccess(String message) {
    console().printMessage(message);
    if (json()) {
      console().printLine("{}");
    }
    return ExitCode.OK;
  }

  /** Returns a JSON object with a single field, whose value is the array of the given items. */
  public static <T> String jsonList(String name, List<T> items, Function<T, String> toJson) {
    return "{\"" + name + "\":[" + String.join(",", items.stream().map(toJson).toList()) + "]}";
  }
}
