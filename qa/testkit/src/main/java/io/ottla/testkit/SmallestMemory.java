package io.ottla.testkit;

import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs a server with the smallest {@code memory}, and checks its resident memory. Stateless. */
public final class SmallestMemory {
  /** The minimum of the setting. */
  public static final int MIB = 400;

  /** Takes the launcher's path, and then the command line of the JVM. */
  private static final String SCRIPT =
      """
      source "$1" && add_server_options "${@:3}" && exec "$2" "${options[@]}" "${@:3}"
      """;

  private static final Pattern PEAK = Pattern.compile("VmHWM:\\s+(\\d+) kB");

  private SmallestMemory() {}

  /**
   * Returns a copy with the setting, and with the JVM options and environment that the checkout's
   * launcher derives from it. Such a server exits when its heap is full.
   */
  public static ServerProcess.Command apply(ServerProcess.Command command, Path checkout) {
    return apply(command, checkout, MIB);
  }

  /** Does the same with another setting, for a test that compares the profiles. */
  public static ServerProcess.Command apply(
      ServerProcess.Command command, Path checkout, int memoryMib) {
    String launcher = checkout.resolve("ottla").toAbsolutePath().toString();
    return new ServerProcess.Command(
            List.of("bash", "-c", SCRIPT, "bash", launcher),
            command.classPath(),
            command.jvmOptions().stream()
                .filter(option -> !option.matches("-Xm.*|-XX:TieredStopAtLevel=.*"))
                .toList(),
            command.arguments(),
            command.workingDirectory(),
            command.log())
        .withArguments("--memory", memoryMib + "MiB");
  }

  /**
   * Prints the highest resident memory that a server has had. Does nothing except on Linux.
   *
   * @throws AssertionError if it has reached the limit, or the server has exited
   */
  public static void assertPeakBelow(int limitMib, ServerProcess server) throws IOException {
    if (!System.getProperty("os.name").equals("Linux")) {
      return;
    }
    Path status = Path.of("/proc/" + server.pid() + "/status");
    Matcher peak = PEAK.matcher(Files.exists(status) ? Files.readString(status) : "");
    if (!peak.find()) {
      throw new AssertionError(
          "the server has exited: " + Files.readAllLines(server.log()).getLast());
    }
    long peakMib = Long.parseLong(peak.group(1)) >> 10;
    String message = "resident memory: peakMib=" + peakMib + " limitMib=" + limitMib;
    System.out.println(message);
    if (peakMib >= limitMib) {
      throw new AssertionError(message);
    }
  }
}
