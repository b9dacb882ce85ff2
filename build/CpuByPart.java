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
 * Runs a command and prints its CPU time by module and program: {@code java build/CpuByPart.java mvn -B verify}. Requires Linux.
 * Exits with the command's exit code.
 *
 * <p>Descendant processes are sampled ten times a second, so CPU time after a process's last sample is not attributed. The total
 * comes from the kernel and is exact.
 */
public final class CpuByPart {
  private static final long SAMPLE_INTERVAL_MS = 100;
  private static final double TICKS_PER_SECOND = 100;
  private static final Pattern TESTS = Pattern.compile("/([\\w-]+)/target/surefire");
  private static final Pattern MAIN_CLASS = Pattern.compile("\0io\\.ottla\\.([\\w.]+)");

  /** The tests of a module own all processes that they start. Maven owns the others. */
  private record Part(String owner, String program) {}

  private record Usage(Part part, double seconds) {}

  private final Map<ProcessHandle, Usage> usages = new HashMap<>();

  public static void main(String[] command) throws Exception {
    if (command.length == 0) {
      System.err.println("usage: java build/CpuByPart.java COMMAND...");
      System.exit(2);
    }
    Locale.setDefault(Locale.ROOT);
    long startNanos = System.nanoTime();
    CpuByPart profiler = new CpuByPart();
    Process process = new ProcessBuilder(command).inheritIO().start();
    while (!process.waitFor(SAMPLE_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
      profiler.sample(process.toHandle(), "build");
      process.descendants().forEach(each -> profiler.sample(each, profiler.parentOwner(each)));
    }
    profiler.print(Duration.ofNanos(System.nanoTime() - startNanos));
    System.exit(process.exitValue());
  }

  private String parentOwner(ProcessHandle process) {
    return process.parent().map(usages::get).map(usage -> usage.part().owner()).orElse("build");
  }

  /** Classifies the process at every sample, because a shell may have called exec. */
  private void sample(ProcessHandle process, String parentOwner) {
    String line = read("/proc/" + process.pid() + "/cmdline");
    if (!line.isEmpty()) {
      Part part = part(line, parentOwner);
      process.info().totalCpuDuration().ifPresent(cpu -> usages.put(process, new Usage(part, cpu.toMillis() / 1000.0)));
    }
  }

  private static Part part(String line, String parentOwner) {
    Matcher tests = TESTS.matcher(line);
    // Surefire starts its JVM through a shell, which already belongs to the module.
    if (line.contains("surefirebooter") && tests.find()) {
      return new Part(tests.group(1), "tests");
    }
    Matcher main = MAIN_CLASS.matcher(line);
    String file = line.split("\0", 2)[0];
    String program = line.contains("org.codehaus.plexus.classworlds") ? "Maven" : file.substring(file.lastIndexOf('/') + 1);
    return new Part(parentOwner, main.find() ? main.group(1) : program);
  }

  private void print(Duration elapsed) {
    Map<Part, Double> seconds = new HashMap<>();
    Map<Part, Integer> counts = new HashMap<>();
    for (Usage usage : usages.values()) {
      seconds.merge(usage.part(), usage.seconds(), Double::sum);
      counts.merge(usage.part(), 1, Integer::sum);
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
    System.out.printf("%6.0f s  parts of less than a second, and unattributed time%n", rest);
    System.out.printf("%6.0f s  total, in %d:%02d minutes%n", all, elapsed.toMinutes(), elapsed.toSecondsPart());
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
