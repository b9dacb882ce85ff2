package io.ottla.cli.terminal;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A command's standard streams and environment. Data goes to standard output, which is buffered,
 * and messages go to standard error. Not thread-safe, except that any thread may print messages.
 */
public final class Console {
  private static final int OUT_BUFFER_BYTES = 64 * 1024;

  private final InputStream in;
  private final OutputStream out;
  private final PrintStream err;
  private final Map<String, String> environment;
  private final boolean inIsTerminal;
  private final boolean outIsTerminal;
  private final boolean errIsTerminal;
  private final boolean outIsStdout;
  private boolean outHasFailed;

  /**
   * Creates a console on the given streams.
   *
   * @param terminals the file descriptors that are terminals, one digit each: 0 for standard input,
   *     1 for standard output, 2 for standard error
   */
  public Console(
      InputStream in,
      OutputStream out,
      OutputStream err,
      Map<String, String> environment,
      String terminals) {
    this.in = in;
    this.out = new BufferedOutputStream(out, OUT_BUFFER_BYTES);
    this.outIsStdout = isStdout(out);
    this.err = new PrintStream(err, true, StandardCharsets.UTF_8);
    this.environment = environment;
    this.inIsTerminal = terminals.contains("0");
    this.outIsTerminal = terminals.contains("1");
    this.errIsTerminal = terminals.contains("2");
  }

  private static boolean isStdout(OutputStream out) {
    try {
      return out instanceof FileOutputStream file && file.getFD() == FileDescriptor.out;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Arranges for the process to exit when the reader of standard output closes the pipe, even if
   * nothing is being written.
   */
  public void exitOnBrokenPipe() {
    if (outIsStdout) {
      BrokenPipeMonitor.start();
    }
  }

  /** Returns whether standard output has lost its reader. Any thread may call this. */
  public boolean isOutputClosed() {
    return outIsStdout && BrokenPipeMonitor.isBroken();
  }

  /**
   * Replaces the handling of SIGINT, SIGTERM and SIGHUP. Each signal runs the next action on a new
   * thread, or halts the process if none is left. Does nothing unless this is the console of the
   * process.
   */
  public void onStopSignals(Runnable... actions) {
    if (outIsStdout) {
      StopSignals.install(List.of(actions));
    }
  }

  /** Returns standard input. */
  public InputStream in() {
    return in;
  }

  /** Returns the value of an environment variable, or null if it is unset or empty. */
  public @Nullable String env(String name) {
    String value = environment.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /** Returns whether standard output is a terminal. */
  public boolean outIsTerminal() {
    return outIsTerminal;
  }

  /** Returns whether standard error is a terminal. */
  public boolean errIsTerminal() {
    return errIsTerminal;
  }

  /** Returns whether the user can see a prompt and type a reply. */
  public boolean isInteractive() {
    return inIsTerminal && errIsTerminal;
  }

  /** Prints a yes/no prompt, and returns whether the user replied yes. */
  boolean confirm(String prompt) {
    printPartialMessage(prompt + " [y/N] ");
    String reply = readLine().strip().toLowerCase(Locale.ROOT);
    return reply.equals("y") || reply.equals("yes");
  }

  private String readLine() {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    try {
      for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
        line.write(next);
      }
    } catch (IOException e) {
      return "";
    }
    return line.toString(StandardCharsets.UTF_8);
  }

  /** Writes a line, in bold if the output is a terminal and {@code NO_COLOR} is not set. */
  void printHeading(String text) {
    boolean isBold = outIsTerminal && env("NO_COLOR") == null;
    write(
        ((isBold ? "\u001B[1m" + text + "\u001B[0m" : text) + '\n')
            .getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a line to standard output, escaped as by {@link #writeEscaped}. */
  public void printLine(String text) {
    writeEscaped((text + '\n').getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Writes untrusted data to standard output. Escapes control characters if the output is a
   * terminal.
   */
  public void writeEscaped(byte[] bytes) {
    write(outIsTerminal ? Escapes.sanitize(bytes) : bytes);
  }

  /**
   * Writes bytes to standard output without escaping.
   *
   * @throws OutputException if the write fails
   */
  public void write(byte[] bytes) {
    try {
      out.write(bytes);
    } catch (IOException e) {
      throw recordFailure(e);
    }
  }

  /** Flushes standard output. Does nothing after a write has failed. */
  public void flush() {
    if (!outHasFailed) {
      try {
        out.flush();
      } catch (IOException e) {
        throw recordFailure(e);
      }
    }
  }

  private OutputException recordFailure(IOException e) {
    outHasFailed = true;
    return new OutputException(e);
  }

  /**
   * Returns a writer for standard output. Flushing the writer has no effect; call {@link #flush}
   * instead.
   */
  public PrintWriter writer() {
    return new PrintWriter(
        new Writer() {
          @Override
          public void write(char[] text, int offset, int length) {
            Console.this.write(new String(text, offset, length).getBytes(StandardCharsets.UTF_8));
          }

          @Override
          public void flush() {
            // The console is flushed when the command ends, where a failure can be reported.
          }

          @Override
          public void close() {}
        });
  }

  /** Prints a line to standard error. Escapes control characters on a terminal. */
  public void printMessage(String message) {
    err.println(errIsTerminal ? Escapes.sanitize(message) : message);
  }

  /** Prints to standard error without a line terminator, for prompts and progress bars. */
  public void printPartialMessage(String message) {
    err.print(message);
    err.flush();
  }

  /** Returns a writer for standard error. */
  public PrintWriter messageWriter() {
    return new PrintWriter(new OutputStreamWriter(err, StandardCharsets.UTF_8), true);
  }

  /** Thrown if writing to standard output fails. */
  public static final class OutputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private OutputException(IOException cause) {
      super(cause.getMessage(), cause);
    }

    /**
     * Returns whether the reader closed the pipe, as {@code head} does. Java does not expose errno,
     * so this matches the message, which the {@code ./ottla} launcher forces to English.
     */
    boolean isBrokenPipe() {
      return "Broken pipe".equals(getMessage());
    }
  }
}
