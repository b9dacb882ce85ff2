package io.ottla.security.token;

import io.ottla.security.audit.AuditLog;
import java.io.IOException;
import java.time.InstantSource;

/** Starts token registries for tests. */
public final class TestTokenRegistries {
  private TestTokenRegistries() {}

  /**
   * Loads the tokens and starts monitoring the file for changes.
   *
   * @throws IOException if the file is missing or corrupt
   */
  public static TokenRegistry start(TokenFile file, InstantSource clock, AuditLog auditLog)
      throws IOException {
    TokenRegistry registry = TokenRegistry.open(file, clock, auditLog);
    registry.startReloading(file.path().resolveSibling("data"));
    return registry;
  }
}
