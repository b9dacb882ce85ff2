package io.ottla.cluster.listener;

import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An address to which Kafka's clients are told to connect. Immutable.
 *
 * @param port the port that leads to the broker's own one; empty if clients reach that directly
 */
public record AdvertisedAddress(String host, OptionalInt port) {
  private static final Pattern FORM =
      Pattern.compile("(?:([\\w.-]+)|\\[([\\w:.%-]+)])(?::([1-9]\\d{0,4}))?");

  /** An address of IPv6 without brackets, which has no port then. */
  private static final Pattern BARE = Pattern.compile("\\p{XDigit}*:\\p{XDigit}*:[\\w:.%-]*");

  /** Checks the port. */
  public AdvertisedAddress {
    if (port.orElse(0) > KafkaPorts.HIGHEST) {
      throw new IllegalArgumentException("there is no port " + port.getAsInt());
    }
  }

  /**
   * Reads {@code host} or {@code host:port}.
   *
   * @throws IllegalArgumentException if the text is neither
   */
  public static AdvertisedAddress parse(String text) {
    if (BARE.matcher(text).matches()) {
      return new AdvertisedAddress(text, OptionalInt.empty());
    }
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not a host with or without a port: " + text);
    }
    return new AdvertisedAddress(
        parts.group(1) == null ? parts.group(2) : parts.group(1),
        parts.group(3) == null
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(parts.group(3))));
  }

  /** The text from which the same address is read. */
  @Override
  public String toString() {
    return port.isEmpty()
        ? host
        : (host.contains(":") ? "[" + host + "]" : host) + ":" + port.getAsInt();
  }
}
