package io.ottla.cli;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ErrorReporter;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;

/** The CLI entry point. Runs one command and exits with its exit code. */
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    Locale.setDefault(Locale.ROOT);
    // Some commands run server code, which logs its normal operation at INFO.
    System.setProperty("ottla.log.level", "WARN");
    // By default, the JDK does not send the password in HTTPS_PROXY to that proxy.
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    Console console =
        new Console(
            new FileInputStream(FileDescriptor.in),
            new FileOutputStream(FileDescriptor.out),
            new FileOutputStream(FileDescriptor.err),
            System.getenv(),
            System.getProperty("ottla.terminals", ""));
    System.exit(run(console, arguments));
  }

  /** Runs a command using the given console, and returns its exit code. */
  public static int run(Console console, String... arguments) {
    String[] reordered = GlobalOptions.moveAfterCommand(List.of(arguments)).toArray(new String[0]);
    CommandLine commandLine = CommandTree.build(console, reordered);
    commandLine.setOut(console.writer()).setErr(console.messageWriter());
    int exitCode = commandLine.execute(reordered);
    try {
      console.flush();
      return exitCode;
    } catch (Console.OutputException e) {
      return new ErrorReporter(console).report(e);
    }
  }
}
