package io.ottla.http.server;

import io.ottla.platform.memory.MemoryBudget;

/** Builds server configurations with an ephemeral port, sized for this process's heap. */
public final class TestHttpConfigs {
  private TestHttpConfigs() {}

  /** Returns a configuration without security that listens on 127.0.0.1. */
  public static HttpServer.Config loopback() {
    return of("127.0.0.1");
  }

  /** Returns a configuration without security that listens on the given host. */
  static HttpServer.Config of(String host) {
    return of(host, HttpServer.Security.none(host));
  }

  /** Returns a configuration with the given security that listens on 127.0.0.1. */
  public static HttpServer.Config of(HttpServer.Security security) {
    return of("127.0.0.1", security);
  }

  private static HttpServer.Config of(String host, HttpServer.Security security) {
    MemoryBudget memory = MemoryBudget.ofThisProcess();
    return new HttpServer.Config(
        host, 0, memory.connections(), memory, () -> {}, HttpServer.ClientLimits.DEFAULT, security);
  }
}
