package io.ottla.driver;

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
 * A server that runs as a child process and has reported that it is ready. Its output is redirected
 * to a log file. Not thread-safe.
 */
public final class ServerProcess implements AutoCloseable {
  private static final Pattern READY = Pattern.compile("(?m)^Ottla is ready at (\\S+) .*\\)$");
  private static final int LOG_TAIL_BYTES = 65_536;

  private final Process process;
  private final URI url;
  private final Path log;
  private final Duration startupTime;

  private ServerProcess(Process process, URI url, Path log, Duration startupTime) {
    this.process = process;
    this.url = url;
    this.log = log;
    this.startupTime = startupTime;
  }

  /**
   * The command line that starts a server.
   *
   * @param launcher a wrapper command for the JVM, such as a shell that sets a resource limit;
   *     empty for none
   * @param classPath the server's class path
   * @param jvmOptions the JVM options
   * @param arguments the server arguments; {@code --port 0} selects a free port
   * @param workingDirectory the working directory, which must exist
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

    /** Returns a copy with the value of the existing {@code --port} argument replaced. */
    public Command withPort(int port) {
      List<String> newArguments = new ArrayList<>(arguments);
      newArguments.set(newArguments.indexOf("--port") + 1, Integer.toString(port));
      return new Command(launcher, classPath, jvmOptions, newArguments, workingDirectory, log);
    }

    /** Returns a copy with additional server arguments. */
    public Command withArguments(String... extraArguments) {
      List<String> newArguments = new ArrayList<>(arguments);
      newArguments.addAll(List.of(extraArguments));
      return new Command(launcher, classPath, jvmOptions, newArguments, workingDirectory, log);
    }

    /**
     * Creates a command that inherits this JVM's class path and options. The server's log and
     * {@code data} directory go to a new directory under {@code ottla-data}. The system's temporary
     * directory is avoided because it may be in memory, where fsync is free.
     *
     * @param prefix the prefix of the directory name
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
     * Starts the process with the current JVM's {@code java} executable. Does not wait for
     * readiness.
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
   * Starts a server and blocks until it prints its ready line.
   *
   * @throws IOException if the server exits first, or is killed because the timeout expired
   */
  public static ServerProcess start(Command command, Duration timeout)
      throws IOException, InterruptedException {
    long logBytesBefore = Files.exists(command.log()) ? Files.size(command.log()) : 0;
    long startedNanos = System.nanoTime();
    Process process = command.launch();
    while (true) {
      boolean exited = process.waitFor(10, TimeUnit.MILLISECONDS);
      String output = readLogTail(command.log(), logBytesBefore);
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startedNanos);
      Optional<URI> url = readyUrl(output);
      if (url.isPresent() && !exited) {
        return new ServerProcess(process, url.get(), command.log(), elapsed);
      }
      if (exited || elapsed.compareTo(timeout) > 0) {
        process.destroyForcibly();
        String reason =
            exited
                ? "the server exited with code " + process.exitValue() + " before it was ready"
                : "the server was not ready after " + timeout;
        throw new IOException(reason + "; its log, " + command.log() + ", ends with\n" + output);
      }
    }
  }

  private static Optional<URI> readyUrl(String output) {
    Matcher ready = READY.matcher(output);
    return ready.find() ? Optional.of(URI.create(ready.group(1))) : Optional.empty();
  }

  private static String readLogTail(Path log, long bytesBefore) throws IOException {
    byte[] bytes = Files.readAllBytes(log);
    int from = (int) Math.max(bytesBefore, bytes.length - LOG_TAIL_BYTES);
    return new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8);
  }

  public URI url() {
    return url;
  }

  public long pid() {
    return process.pid();
  }

  /** Returns the file that receives the server's output. */
  public Path log() {
    return log;
  }

  /** Returns the time from process launch to readiness. */
  public Duration startupTime() {
    return startupTime;
  }

  /** Registers a shutdown hook that kills the server when this JVM exits. */
  public void killAtExit() {
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /**
   * Sends SIGKILL and blocks until the process has exited.
   *
   * @return the exit code; 137 if this call killed the process
   */
  public int kill() throws InterruptedException {
    return process.destroyForcibly().waitFor();
  }

  /**
   * Sends SIGTERM and waits for the process to exit. Returns the exit code, or empty on timeout.
   */
  public Optional<Integer> terminate(Duration timeout) throws InterruptedException {
    process.destroy();
    return awaitExit(timeout);
  }

  /** Waits for the process to exit. Returns the exit code, or empty on timeout. */
  public Optional<Integer> awaitExit(Duration timeout) throws InterruptedException {
    return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)
        ? Optional.of(process.exitValue())
        : Optional.empty();
  }

  /** Sends SIGKILL if the process is still running, and blocks until it has exited. */
  @Override
  public void close() {
    process.destroyForcibly();
    process.onExit().join();
  }
}
