package io.ottla.cluster.serving.listener;

import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An address advertised to Kafka clients. Immutable.
 *
 * @param port the external port that maps to the broker's listener port, or empty to advertise the
 *     listener port itself
 */
public record AdvertisedAddress(String host, OptionalInt port) {
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(?:([\\w.-]+)|\\[([\\w:.%-]+)])(?::([1-9]\\d{0,4}))?");

  /** Matches an IPv6 address without brackets, which cannot include a port. */
  private static final Pattern BARE_IPV6 = Pattern.compile("\\p{XDigit}*:\\p{XDigit}*:[\\w:.%-]*");

  /** Rejects ports above 65535. */
  public AdvertisedAddress {
    if (port.orElse(0) > KafkaPorts.MAX_PORT) {
      throw new IllegalArgumentException("port is out of range: " + port.getAsInt());
    }
  }

  /**
   * Parses {@code host} or {@code host:port}. An IPv6 host needs brackets if a port follows.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static AdvertisedAddress parse(String text) {
    if (BARE_IPV6.matcher(text).matches()) {
      return new AdvertisedAddress(text, OptionalInt.empty());
    }
    Matcher matcher = HOST_AND_PORT.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("expected host or host:port: " + text);
    }
    return new AdvertisedAddress(
        matcher.group(1) == null ? matcher.group(2) : matcher.group(1),
        matcher.group(3) == null
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(matcher.group(3))));
  }

  /** Returns the address in the format accepted by {@link #parse}. */
  @Override
  public String toString() {
    return port.isEmpty()
        ? host
        : (host.contains(":") ? "[" + host + "]" : host) + ":" + port.getAsInt();
  }
}
