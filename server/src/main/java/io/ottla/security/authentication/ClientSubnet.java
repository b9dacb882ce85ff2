package io.ottla.security.authentication;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The address range that is treated as one client: a single IPv4 address, or an IPv6 /64 network.
 * Immutable.
 *
 * @param prefix the leading bytes common to all addresses in the range, hex-encoded
 */
public record ClientSubnet(String prefix) {
  /**
   * The length of a /64 prefix. A single subscriber may control all IPv6 addresses that share one.
   */
  private static final int PREFIX_BYTES = 8;

  /** Returns the subnet that contains the address. */
  public static ClientSubnet of(InetAddress address) {
    byte[] bytes = address.getAddress();
    return new ClientSubnet(
        HexFormat.of().formatHex(Arrays.copyOf(bytes, Math.min(bytes.length, PREFIX_BYTES))));
  }
}
