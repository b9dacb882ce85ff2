package io.ottla.http.server;

import io.ottla.http.wire.response.SlowClientMonitor;

/** Starts HTTP servers with the routes of a test, and observes them. */
public final class TestHttpServers {
  private TestHttpServers() {}

  static HttpServer start(HttpServer.Config config, RouteTable routes) {
    return start(config, routes, SlowClientMonitor.start(HttpServer.timeouts(config)));
  }

  static HttpServer start(
      HttpServer.Config config, RouteTable routes, SlowClientMonitor slowClients) {
    HttpServer server = HttpServer.start(config, slowClients);
    server.dispatcher.serve(routes);
    return server;
  }

  /** Returns the number of requests being processed, including streams. */
  public static int requestsInFlight(HttpServer server) {
    return server.dispatcher.inFlight();
  }

  static int connections(HttpServer server) {
    return server.dispatcher.counts().connections();
  }
}
