package io.ottla.torture.hostile;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that stall partway through a request or response. Most hold their connections for up to
 * 15 seconds.
 */
final class StallingClients {
  private static final long POLL_NANOS = 50_000_000;
  private static final int MAX_STALL_MS = 15_000;
  private static final int FLOOD_CONNECTIONS = 300;
  private static final int PIPELINED_REQUESTS = 200;
  private static final int DECLARED_BODY_BYTES = 60_000;

  private StallingClients() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("incomplete headers", sendAndStall("POST /events HTTP/1.1\r\nHost: ")),
        new Abuse("bodies declared but never sent", StallingClients::withholdBody),
        new Abuse("slow bodies", StallingClients::sendBodySlowly),
        new Abuse("connection floods", StallingClients::flood),
        new Abuse("connection resets", StallingClients::reset),
        new Abuse("pipelined requests with unread responses", StallingClients::pipeline),
        new Abuse("unread responses", unreadResponse("&partition=0&offset=0", "*/*")),
        new Abuse("unread SSE streams", unreadAsNewConsumer("&follow=true", "text/event-stream")),
        new Abuse(
            "unread NDJSON streams", unreadAsNewConsumer("&follow=true", "application/x-ndjson")),
        new Abuse(
            "abandoned long polls", unreadAsNewConsumer("&wait_ms=20000&from=2100-01-01", "*/*")));
  }

  /**
   * Returns an action that requests events as a new consumer and never reads them. The server
   * retains each consumer for an hour, so after a limit the action uses direct partition reads
   * instead.
   */
  private static Abuse.Action unreadAsNewConsumer(String query, String accept) {
    return AbandoningClients.bounded(
        unreadResponse(query, accept), unreadResponse(query + "&partition=0", accept));
  }

  private static void stall(TargetServer server, SplittableRandom random) {
    long deadlineNanos = System.nanoTime() + random.nextInt(MAX_STALL_MS) * 1_000_000L;
    while (!server.shouldStop().getAsBoolean() && System.nanoTime() < deadlineNanos) {
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** Makes closing the socket send a TCP reset, as if the client had been killed. */
  private static void resetOnClose(Socket socket) throws SocketException {
    socket.setSoLinger(true, 0);
  }

  private static Abuse.Action sendAndStall(String bytes) {
    return (server, _, random) -> {
      try (Socket socket = server.connect()) {
        socket.getOutputStream().write(bytes.getBytes(StandardCharsets.US_ASCII));
        stall(server, random);
      }
    };
  }

  private static void withholdBody(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    try (Socket socket = server.connect()) {
      String length = "Content-Length: " + DECLARED_BODY_BYTES;
      socket.getOutputStream().write(server.encodeHeaders("POST", "/events", length));
      stall(server, random);
      resetOnClose(socket);
    }
  }

  private static void sendBodySlowly(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    try (Socket socket = server.connect()) {
      String type = "Content-Type: application/x-ndjson";
      String length = "Content-Length: " + DECLARED_BODY_BYTES;
      String target = "/events?topic=" + server.topic();
      socket.getOutputStream().write(server.encodeHeaders("POST", target, type, length));
      long deadlineNanos = System.nanoTime() + random.nextInt(MAX_STALL_MS) * 1_000_000L;
      while (!server.shouldStop().getAsBoolean() && System.nanoTime() < deadlineNanos) {
        socket.getOutputStream().write(' ');
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  /**
   * Opens and holds many connections, but few enough that both processes stay within default file
   * descriptor limits.
   */
  private static void flood(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < FLOOD_CONNECTIONS && !server.shouldStop().getAsBoolean(); i++) {
        sockets.add(server.connect());
      }
      stall(server, random);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static void reset(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    byte[] request =
        server.encodeHeaders("GET", "/events?topic=" + server.topic() + "&partition=0");
    for (int i = 0; i < FLOOD_CONNECTIONS && !server.shouldStop().getAsBoolean(); i++) {
      try (Socket socket = server.connect()) {
        socket.getOutputStream().write(request, 0, 1 + random.nextInt(request.length));
        resetOnClose(socket);
      }
    }
  }

  private static void pipeline(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    byte[] request =
        server.encodeHeaders("GET", eventsPath(server, "&partition=0&offset=0&max_events=100"));
    try (Socket socket = server.connect()) {
      Thread writer =
          Thread.startVirtualThread(() -> {
            try {
              for (int i = 0; i < PIPELINED_REQUESTS; i++) {
                socket.getOutputStream().write(request);
              }
            } catch (IOException e) {
              // The server may close the connection.
            }
          });
      stall(server, random);
      resetOnClose(socket);
      writer.interrupt();
    }
  }

  private static String eventsPath(TargetServer server, String query) {
    return "/events?topic=" + server.topic() + query;
  }

  private static Abuse.Action unreadResponse(String query, String accept) {
    return (server, _, random) -> {
      try (Socket socket = server.connect()) {
        socket.setReceiveBufferSize(4_096);
        String target = eventsPath(server, query + "&max_bytes=16777216&max_events=100000");
        socket.getOutputStream().write(server.encodeHeaders("GET", target, "Accept: " + accept));
        stall(server, random);
        resetOnClose(socket);
      }
    };
  }
}
