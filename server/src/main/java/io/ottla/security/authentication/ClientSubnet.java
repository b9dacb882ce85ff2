package io.ottla.security.authentication;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The addresses that one client may have: a single IPv4 address, or an IPv6 network. Immutable.
 *
 * @param prefix the bytes that all its addresses begin with, in hexadecimal digits
 */
public record ClientSubnet(String prefix) {
  /** One subscriber may have all IPv6 addresses with the same first 8 bytes. */
  private static final int PREFIX_BYTES = 8;

  /** Returns the network of an address. */
  public static ClientSubnet of(InetAddress address) {
    byte[] bytes = address.getAddress();
    return new ClientSubnet(
        HexFormat.of().formatHex(Arrays.copyOf(bytes, Math.min(bytes.length, PREFIX_BYTES))));
  }
}
