import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs a command, and prints which of its processes took how much CPU: {@code java build/CpuByPart.java mvn -B verify}. It needs Linux,
 * and ends with the command's exit code.
 *
 * <p>It looks at all descendants ten times a second, so it misses the last moments of each process. The kernel's sum for the whole command
 * is exact. The difference is printed, too.
 */
public final class CpuByPart {
  private static final long LOOK_EVERY_MS = 100;
  private static final double TICKS_PER_SECOND = 100;
  private static final Pattern TESTS = Pattern.compile("/([\\w-]+)/target/surefire");
  private static final Pattern MAIN_CLASS = Pattern.compile("\0io\\.ottla\\.([\\w.]+)");

  /** The tests of a module own all processes that they start. Maven owns the others. */
  private record Part(String owner, String program) {}

  private record Use(Part part, double seconds) {}

  private final Map<ProcessHandle, Use> uses = new HashMap<>();

  public static void main(String[] command) throws Exception {
    if (command.length == 0) {
      System.err.println("usage: java build/CpuByPart.java COMMAND...");
      System.exit(2);
    }
    Locale.setDefault(Locale.ROOT);
    long startNanos = System.nanoTime();
    CpuByPart account = new CpuByPart();
    Process process = new ProcessBuilder(command).inheritIO().start();
    while (!process.waitFor(LOOK_EVERY_MS, TimeUnit.MILLISECONDS)) {
      account.look(process.toHandle(), "build");
      process.descendants().forEach(each -> account.look(each, account.ownerAbove(each)));
    }
    account.print(Duration.ofNanos(System.nanoTime() - startNanos));
    System.exit(process.exitValue());
  }

  private String ownerAbove(ProcessHandle process) {
    return process.parent().map(uses::get).map(use -> use.part().owner()).orElse("build");
  }

  /** A process is named anew at each look, as a shell may have become another program. */
  private void look(ProcessHandle process, String ownerAbove) {
    String line = read("/proc/" + process.pid() + "/cmdline");
    if (!line.isEmpty()) {
      Part part = part(line, ownerAbove);
      process.info().totalCpuDuration().ifPresent(cpu -> uses.put(process, new Use(part, cpu.toMillis() / 1000.0)));
    }
  }

  private static Part part(String line, String ownerAbove) {
    Matcher tests = TESTS.matcher(line);
    // Surefire starts its JVM through a shell, which already belongs to the module.
    if (line.contains("surefirebooter") && tests.find()) {
      return new Part(tests.group(1), "tests");
    }
    Matcher main = MAIN_CLASS.matcher(line);
    String file = line.split("\0", 2)[0];
    String program = line.contains("org.codehaus.plexus.classworlds") ? "Maven" : file.substring(file.lastIndexOf('/') + 1);
    return new Part(ownerAbove, main.find() ? main.group(1) : program);
  }

  private void print(Duration took) {
    Map<Part, Double> seconds = new HashMap<>();
    Map<Part, Integer> counts = new HashMap<>();
    for (Use use : uses.values()) {
      seconds.merge(use.part(), use.seconds(), Double::sum);
      counts.merge(use.part(), 1, Integer::sum);
    }
    List<Part> large =
        seconds.keySet().stream()
            .filter(part -> seconds.get(part) >= 1)
            .sorted((one, other) -> Double.compare(seconds.get(other), seconds.get(one)))
            .toList();
    System.out.printf("%n%8s  %9s  %-14s %s%n", "CPU", "processes", "owner", "program");
    for (Part part : large) {
      System.out.printf("%6.0f s  %9d  %-14s %s%n", seconds.get(part), counts.get(part), part.owner(), part.program());
    }
    double all = secondsOfChildren();
    double rest = all - large.stream().mapToDouble(seconds::get).sum();
    System.out.printf("%6.0f s  parts of less than a second, and the last moments of all processes%n", rest);
    System.out.printf("%6.0f s  in all, within %d:%02d minutes%n", all, took.toMinutes(), took.toSecondsPart());
  }

  /** The fields {@code cutime} and {@code cstime} of proc(5), which are the 16th and 17th. The second may hold spaces. */
  private static double secondsOfChildren() {
    String stat = read("/proc/self/stat");
    String[] fromThird = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fromThird[13]) + Long.parseLong(fromThird[14])) / TICKS_PER_SECOND;
  }

  /** Returns the file's text; empty if its process has ended. */
  private static String read(String file) {
    try {
      return new String(Files.readAllBytes(Path.of(file)), StandardCharsets.UTF_8);
    } catch (IOException ended) {
      return "";
    }
  }
}
