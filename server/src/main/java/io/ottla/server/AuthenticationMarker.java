package io.ottla.server;

import io.ottla.platform.disk.Disk;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The empty file {@code .authentication-required} in each data directory, which keeps a server from
 * losing its authentication together with a setting. Immutable. The data directories must be
 * locked.
 */
record AuthenticationMarker(Disk disk, Configuration configuration) {
  private static final Logger LOG = LoggerFactory.getLogger(AuthenticationMarker.class);

  static AuthenticationMode modeOf(Configuration configuration) {
    if (configuration.hasAuthentication()) {
      return AuthenticationMode.REQUIRED;
    }
    return configuration.get(Settings.DISABLE_AUTHENTICATION)
        ? AuthenticationMode.DISABLED
        : AuthenticationMode.NOT_CONFIGURED;
  }

  /**
   * Durably creates the markers if authentication is configured, and deletes them if it is
   * explicitly disabled.
   *
   * @throws IOException if neither is the case and a directory has a marker
   */
  void enforce() throws IOException {
    if (configuration.hasAuthentication()) {
      file().create();
      return;
    }
    for (Path directory : file().markedDirectories()) {
      if (!configuration.get(Settings.DISABLE_AUTHENTICATION)) {
        throw missingAuthentication(directory + " has been used with authentication");
      }
      file().deleteFrom(directory);
      LOG.warn("authentication is no longer required: dataDir={}", directory);
    }
  }

  /**
   * Applies the requirement of the other nodes to this one, whose directories may be new. A refused
   * node gets the markers, so that it is also refused while the others are unreachable.
   *
   * @throws IOException unless authentication is configured or explicitly disabled
   */
  void enforceForPeers() throws IOException {
    if (!configuration.hasAuthentication() && !configuration.get(Settings.DISABLE_AUTHENTICATION)) {
      file().create();
      throw missingAuthentication("other nodes of this deployment require authentication");
    }
  }

  private MarkerFile file() {
    return new MarkerFile(disk, configuration.get(Settings.DATA_DIR), ".authentication-required");
  }

  private static IOException missingAuthentication(String reason) {
    return new IOException(
        reason
            + ", but none is configured: set --token-file, --oidc-issuer or --tls-client-ca. To"
            + " give every client full access instead, start with --disable-authentication");
  }
}
