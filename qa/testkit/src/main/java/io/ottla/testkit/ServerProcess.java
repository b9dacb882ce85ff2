package io.ottla.testkit;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A running server: a child process that is ready to be used. Its output goes to a file. One owner
 * at a time.
 */
public final class ServerProcess implements AutoCloseable {
  private static final Pattern READY = Pattern.compile("(?m)^Ottla is ready at (\\S+) .*\\)$");
  private static final int LOG_TAIL_BYTES = 65_536;

  private final Process process;
  private final URI url;
  private final Path log;
  private final Duration startTime;

  private ServerProcess(Process process, URI url, Path log, Duration startTime) {
    this.process = process;
    this.url = url;
    this.log = log;
    this.startTime = startTime;
  }

  /**
   * The command that starts a server.
   *
   * @param launcher a program that runs Java with its arguments, for example a shell that sets a
   *     limit first; empty to run Java directly
   * @param classPath the class path with the server's main class
   * @param jvmOptions the options for Java's command line
   * @param arguments the server's own arguments, with {@code --port 0} if any free port will do
   * @param workingDirectory the working directory, which exists
   * @param log the file to which the output is appended
   */
  public record Command(
      List<String> launcher,
      String classPath,
      List<String> jvmOptions,
      List<String> arguments,
      Path workingDirectory,
      Path log) {
    private static final String MAIN_CLASS = "io.ottla.server.Main";

    /** Creates a command without a launcher. */
    public Command(
        String classPath,
        List<String> jvmOptions,
        List<String> arguments,
        Path workingDirectory,
        Path log) {
      this(List.of(), classPath, jvmOptions, arguments, workingDirectory, log);
    }

    /** Returns the same command with another port, in place of the one that it names. */
    Command onPort(int port) {
      List<String> all = new ArrayList<>(arguments);
      all.set(all.indexOf("--port") + 1, Integer.toString(port));
      return new Command(launcher, classPath, jvmOptions, all, workingDirectory, log);
    }

    /** Returns the same command with more arguments for the server. */
    Command with(String... more) {
      List<String> all = new ArrayList<>(arguments);
      all.addAll(List.of(more));
      return new Command(launcher, classPath, jvmOptions, all, workingDirectory, log);
    }

    /**
     * Creates the command for a server with this program's own class path and options for Java. Its
     * new directory below {@code ottla-data} holds its log and, in {@code data}, its data. A
     * temporary directory may be in memory, where forcing writes would cost nothing.
     *
     * @param prefix the beginning of the directory's name
     */
    public static Command inNewDirectory(String prefix) throws IOException {
      Path parent = Files.createDirectories(Path.of("ottla-data").toAbsolutePath());
      Path directory = Files.createTempDirectory(parent, prefix);
      return new Command(
          System.getProperty("java.class.path"),
          ManagementFactory.getRuntimeMXBean().getInputArguments(),
          List.of("--port", "0", "--data-dir", directory.resolve("data").toString()),
          directory,
          directory.resolve("server.log"));
    }

    /**
     * Starts the process with the Java that runs this program. Does not wait until the server is
     * ready.
     */
    public Process launch() throws IOException {
      List<String> command = new ArrayList<>(launcher);
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(jvmOptions);
      command.addAll(List.of("-cp", classPath, MAIN_CLASS));
      command.addAll(arguments);
      return new ProcessBuilder(command)
          .directory(workingDirectory.toFile())
          .redirectInput(ProcessBuilder.Redirect.from(nullFile().toFile()))
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    }

    private static Path nullFile() {
      return Path.of(System.getProperty("os.name").startsWith("Windows") ? "NUL" : "/dev/null");
    }
  }

  /**
   * Starts a server and waits until it says that it is ready. Ends the server if that takes too
   * long.
   */
  public static ServerProcess start(Command command, Duration timeout)
      throws IOException, InterruptedException {
    long logBytesBefore = Files.exists(command.log()) ? Files.size(command.log()) : 0;
    long startedNanos = System.nanoTime();
    Process process = command.launch();
    while (true) {
      boolean ended = process.waitFor(10, TimeUnit.MILLISECONDS);
      String printed = printedSince(command.log(), logBytesBefore);
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startedNanos);
      Optional<URI> url = readyUrl(printed);
      if (url.isPresent() && !ended) {
        return new ServerProcess(process, url.get(), command.log(), elapsed);
      }
      if (ended || elapsed.compareTo(timeout) > 0) {
        process.destroyForcibly();
        String what =
            ended
                ? "the server ended with exit code " + process.exitValue() + " before it was ready"
                : "the server was not ready after " + timeout;
        throw new IOException(what + "; its log, " + command.log() + ", ends with\n" + printed);
      }
    }
  }

  private static Optional<URI> readyUrl(String printed) {
    Matcher ready = READY.matcher(printed);
    return ready.find() ? Optional.of(URI.create(ready.group(1))) : Optional.empty();
  }

  private static String printedSince(Path log, long bytesBefore) throws IOException {
    byte[] all = Files.readAllBytes(log);
    int from = (int) Math.max(bytesBefore, all.length - LOG_TAIL_BYTES);
    return new String(all, from, all.length - from, StandardCharsets.UTF_8);
  }

  public URI url() {
    return url;
  }

  public long pid() {
    return process.pid();
  }

  /** The file with the server's own messages. */
  public Path log() {
    return log;
  }

  /** The time from the launch of the process until the server was ready. */
  public Duration startTime() {
    return startTime;
  }

  /** Makes sure that the server does not outlive this process, even if this process ends early. */
  public void killAtExit() {
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /**
   * Ends the process with SIGKILL, which gives it no chance to do anything. Returns when the
   * process is gone.
   *
   * @return the exit code: 137 if this call ended the process
   */
  public int kill() throws InterruptedException {
    return process.destroyForcibly().waitFor();
  }

  /**
   * Asks the process to end with SIGTERM. Returns the exit code, or nothing if the process still
   * runs after the time-out.
   */
  public Optional<Integer> terminate(Duration timeout) throws InterruptedException {
    process.destroy();
    return awaitEnd(timeout);
  }

  /**
   * Waits until the process ends by itself. Returns the exit code, or nothing if the process still
   * runs after the time-out.
   */
  public Optional<Integer> awaitEnd(Duration timeout) throws InterruptedException {
    return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)
        ? Optional.of(process.exitValue())
        : Optional.empty();
  }

  /** Ends the process with SIGKILL, if it still runs. Returns when the process is gone. */
  @Override
  public void close() {
    process.destroyForcibly();
    process.onExit().join();
  }
}
