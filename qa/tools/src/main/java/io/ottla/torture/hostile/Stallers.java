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
 * Clients that begin something and do not go on. Most of them hold their connections for up to 15
 * seconds.
 */
final class Stallers {
  private static final long LOOK_NANOS = 50_000_000;
  private static final int LONGEST_MS = 15_000;
  private static final int FLOOD = 300;
  private static final int PIPELINED = 200;
  private static final int PROMISED_BYTES = 60_000;

  private Stallers() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("half heads", hold("POST /events HTTP/1.1\r\nHost: ")),
        new Abuse("promised bodies", Stallers::promise),
        new Abuse("slow bodies", Stallers::drip),
        new Abuse("floods of connections", Stallers::flood),
        new Abuse("connections that are reset", Stallers::reset),
        new Abuse("pipelined requests without a reader", Stallers::pipeline),
        new Abuse("answers that nobody takes", unread("&partition=0&offset=0", "*/*")),
        new Abuse("event streams that nobody takes", asNew("&follow=true", "text/event-stream")),
        new Abuse("line streams that nobody takes", asNew("&follow=true", "application/x-ndjson")),
        new Abuse("long polls that nobody awaits", asNew("&wait_ms=20000&from=latest", "*/*")));
  }

  /**
   * Reads as a new consumer, whom the server remembers for an hour. So there are only some of them,
   * and the later readers are none.
   */
  private static Abuse.AbuseStep asNew(String query, String accept) {
    return StateMakers.bounded(unread(query, accept), unread(query + "&partition=0", accept));
  }

  private static void await(Victim victim, SplittableRandom random) {
    long untilNanos = System.nanoTime() + random.nextInt(LONGEST_MS) * 1_000_000L;
    while (!victim.isOver().getAsBoolean() && System.nanoTime() < untilNanos) {
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  /** Makes a connection end with a reset when it is closed, as if the client had been killed. */
  private static void cut(Socket socket) throws SocketException {
    socket.setSoLinger(true, 0);
  }

  private static Abuse.AbuseStep hold(String bytes) {
    return (victim, _, random) -> {
      try (Socket socket = victim.connect()) {
        socket.getOutputStream().write(bytes.getBytes(StandardCharsets.US_ASCII));
        await(victim, random);
      }
    };
  }

  private static void promise(Victim victim, String title, SplittableRandom random)
      throws IOException {
    try (Socket socket = victim.connect()) {
      String length = "Content-Length: " + PROMISED_BYTES;
      socket.getOutputStream().write(victim.head("POST", "/events", length));
      await(victim, random);
      cut(socket);
    }
  }

  private static void drip(Victim victim, String title, SplittableRandom random)
      throws IOException {
    try (Socket socket = victim.connect()) {
      String type = "Content-Type: application/x-ndjson";
      String length = "Content-Length: " + PROMISED_BYTES;
      String target = "/events?topic=" + victim.topic();
      socket.getOutputStream().write(victim.head("POST", target, type, length));
      long untilNanos = System.nanoTime() + random.nextInt(LONGEST_MS) * 1_000_000L;
      while (!victim.isOver().getAsBoolean() && System.nanoTime() < untilNanos) {
        socket.getOutputStream().write(' ');
        LockSupport.parkNanos(LOOK_NANOS);
      }
    }
  }

  /**
   * Opens many connections and holds them. Their number leaves both processes enough file
   * descriptors within the usual limits.
   */
  private static void flood(Victim victim, String title, SplittableRandom random)
      throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < FLOOD && !victim.isOver().getAsBoolean(); i++) {
        sockets.add(victim.connect());
      }
      await(victim, random);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static void reset(Victim victim, String title, SplittableRandom random)
      throws IOException {
    byte[] request = victim.head("GET", "/events?topic=" + victim.topic() + "&partition=0");
    for (int i = 0; i < FLOOD && !victim.isOver().getAsBoolean(); i++) {
      try (Socket socket = victim.connect()) {
        socket.getOutputStream().write(request, 0, 1 + random.nextInt(request.length));
        cut(socket);
      }
    }
  }

  private static void pipeline(Victim victim, String title, SplittableRandom random)
      throws IOException {
    byte[] request = victim.head("GET", read(victim, "&partition=0&offset=0&max_events=100"));
    try (Socket socket = victim.connect()) {
      Thread writer =
          Thread.startVirtualThread(
              () -> {
                try {
                  for (int i = 0; i < PIPELINED; i++) {
                    socket.getOutputStream().write(request);
                  }
                } catch (IOException e) {
                  // The server may close the connection.
                }
              });
      await(victim, random);
      cut(socket);
      writer.interrupt();
    }
  }

  private static String read(Victim victim, String query) {
    return "/events?topic=" + victim.topic() + query;
  }

  private static Abuse.AbuseStep unread(String query, String accept) {
    return (victim, _, random) -> {
      try (Socket socket = victim.connect()) {
        socket.setReceiveBufferSize(4_096);
        String target = read(victim, query + "&max_bytes=16777216&max_events=100000");
        socket.getOutputStream().write(victim.head("GET", target, "Accept: " + accept));
        await(victim, random);
        cut(socket);
      }
    };
  }
}
