package io.ottla.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EchoEncoder;
import ch.qos.logback.core.encoder.Encoder;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Makes the output of another encoder safe for terminals and line parsers, so that callers can log
 * a client's text as it is. Control and format characters become the escapes of JSON, which keeps a
 * JSON line's values. Every line of an event but the first is indented, so no text can forge an
 * event. Thread-safe once configured.
 */
public final class EscapingEncoder extends EchoEncoder<ILoggingEvent> {
  private static final Pattern UNSAFE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\t\\n]]");
  private static final Pattern UNINDENTED = Pattern.compile("\n(?=[^\t])");

  private Encoder<ILoggingEvent> encoder = new EchoEncoder<>();

  /** Sets the encoder whose output is escaped. It must write UTF-8. Logback calls this too. */
  public void setEncoder(Encoder<ILoggingEvent> encoder) {
    this.encoder = encoder;
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    String text = new String(encoder.encode(event), UTF_8);
    String escaped = UNSAFE.matcher(text).replaceAll(match -> replacementOf(match.group()));
    return UNINDENTED.matcher(escaped).replaceAll("\n\t").getBytes(UTF_8);
  }

  private static String replacementOf(String codePoint) {
    return codePoint.chars().mapToObj("\\\\u%04x"::formatted).collect(Collectors.joining());
  }
}
