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
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The streams of a command: data comes from standard input and goes to standard output, and
 * messages go to standard error. One owner at a time, but any thread may print messages.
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
  private final boolean outIsOfProcess;
  private boolean outHasFailed;

  /**
   * A console on the given streams.
   *
   * @param err the stream for messages
   * @param terminals the numbers of the streams that are terminals: 0 is standard input, 1 standard
   *     output, 2 standard error
   */
  public Console(
      InputStream in,
      OutputStream out,
      OutputStream err,
      Map<String, String> environment,
      String terminals) {
    this.in = in;
    this.out = new BufferedOutputStream(out, OUT_BUFFER_BYTES);
    this.outIsOfProcess = isOfProcess(out);
    this.err = new PrintStream(err, true, StandardCharsets.UTF_8);
    this.environment = environment;
    this.inIsTerminal = terminals.contains("0");
    this.outIsTerminal = terminals.contains("1");
    this.errIsTerminal = terminals.contains("2");
  }

  private static boolean isOfProcess(OutputStream out) {
    try {
      return out instanceof FileOutputStream file && file.getFD() == FileDescriptor.out;
    } catch (IOException e) {
      return false;
    }
  }

  /** Ends the process once nobody reads its output, even if there is nothing to write. */
  public void endWithReader() {
    if (outIsOfProcess) {
      ReaderWatch.start();
    }
  }

  /** The standard input. */
  public InputStream in() {
    return in;
  }

  /** Returns a variable of the environment; null if it is not set, or empty. */
  public @Nullable String variable(String name) {
    String value = environment.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /** Returns whether data goes to a terminal. */
  public boolean outIsTerminal() {
    return outIsTerminal;
  }

  /** Returns whether messages go to a terminal. */
  public boolean errIsTerminal() {
    return errIsTerminal;
  }

  /** Returns whether a person can be asked, since questions can be seen and answers typed. */
  boolean isInteractive() {
    return inIsTerminal && errIsTerminal;
  }

  /** Asks a person a question and returns whether the answer is yes. */
  boolean confirms(String question) {
    sayInPlace(question + " [y/N] ");
    String answer = readLine().strip().toLowerCase(Locale.ROOT);
    return answer.equals("y") || answer.equals("yes");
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
  void heading(String text) {
    boolean isBold = outIsTerminal && variable("NO_COLOR") == null;
    write(
        ((isBold ? "\u001B[1m" + text + "\u001B[0m" : text) + '\n')
            .getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a line of data, as {@link #show} does. */
  public void line(String text) {
    show((text + '\n').getBytes(StandardCharsets.UTF_8));
  }

  /** Writes data that others have made. A terminal gets its control characters as escapes. */
  public void show(byte[] bytes) {
    write(outIsTerminal ? Escapes.harmless(bytes) : bytes);
  }

  /** Writes data as it is. */
  public void write(byte[] bytes) {
    try {
      out.write(bytes);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Returns a stream of data, for bytes that come in pieces. */
  public OutputStream stream() {
    return new OutputStream() {
      @Override
      public void write(int oneByte) {
        Console.this.write(new byte[] {(byte) oneByte});
      }

      @Override
      public void write(byte[] bytes, int from, int count) {
        Console.this.write(Arrays.copyOfRange(bytes, from, from + count));
      }
    };
  }

  /** Writes out all data so far. Does nothing once the output has failed. */
  public void flush() {
    if (!outHasFailed) {
      try {
        out.flush();
      } catch (IOException e) {
        throw failed(e);
      }
    }
  }

  private OutputException failed(IOException e) {
    outHasFailed = true;
    return new OutputException(e);
  }

  /** Returns a writer of data, which must be written out with {@link #flush}. */
  public PrintWriter writer() {
    return new PrintWriter(
        new Writer() {
          @Override
          public void write(char[] text, int from, int length) {
            Console.this.write(new String(text, from, length).getBytes(StandardCharsets.UTF_8));
          }

          @Override
          public void flush() {
            // The console is flushed at the command's end, where a failure is noticed.
          }

          @Override
          public void close() {}
        });
  }

  /** Prints a message, which is not data. */
  public void say(String message) {
    err.println(errIsTerminal ? Escapes.harmless(message) : message);
  }

  /** Prints a message without a line end, so that the next message may overwrite it. */
  public void sayInPlace(String message) {
    err.print(message);
    err.flush();
  }

  /** Returns a writer of messages. */
  public PrintWriter messages() {
    return new PrintWriter(new OutputStreamWriter(err, StandardCharsets.UTF_8), true);
  }

  /** The failure of an output that takes no more data. */
  public static final class OutputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private OutputException(IOException cause) {
      super(cause.getMessage(), cause);
    }

    /**
     * Returns whether the reader of the output has closed it, as {@code head} does. Java does not
     * tell the error number; {@code ./ottla} makes sure that the message is in English.
     */
    boolean isOfReader() {
      return "Broken pipe".equals(getMessage());
    }
  }
}
