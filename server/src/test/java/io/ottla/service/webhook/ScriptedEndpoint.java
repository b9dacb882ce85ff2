package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLContext;

/** An endpoint that sends given bytes as its responses, and records its requests. Thread-safe. */
final class ScriptedEndpoint implements AutoCloseable {
  /** At the end of a response, closes the connection. */
  static final String CLOSE = "<close>";

  static final String NO_CONTENT = "HTTP/1.1 204 No Content||";

  final List<Socket> connections = new CopyOnWriteArrayList<>();
  final List<Request> requests = new CopyOnWriteArrayList<>();
  private final Queue<String> responses = new ConcurrentLinkedQueue<>();
  private final List<Thread> readers = new CopyOnWriteArrayList<>();
  private final ServerSocket server;

  /**
   * A request that was received completely.
   *
   * @param connection counts from 0
   */
  record Request(int connection, Map<String, String> headers) {}

  ScriptedEndpoint(ServerSocketFactory factory) throws IOException {
    server = factory.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(this::accept);
  }

  /** Returns a context with the server certificate that {@code TestCertificates} has written. */
  static SSLContext serverContext(Path directory) throws IOException {
    var files =
        new TlsFiles(
            directory.resolve("server.pem"),
            directory.resolve("server-key.pem"),
            Optional.empty(),
            Optional.empty());
    try (TlsIdentity identity = TlsIdentity.start(files, ReloadListener.NONE)) {
      return identity.context();
    }
  }

  int port() {
    return server.getLocalPort();
  }

  /** Sets the next responses, in which {@code |} ends a line. Later requests get a 204. */
  void respond(String... next) {
    responses.addAll(List.of(next));
  }

  /** Returns the connection of each request so far. */
  List<Integer> connectionsOfRequests() {
    return requests.stream().map(Request::connection).toList();
  }

  /** Blocks until a connection has ended. A closed socket stays open while a thread reads it. */
  void awaitEnd(int connection) throws InterruptedException {
    readers.get(connection).join();
  }

  static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.replace("|", "\r\n").getBytes(ISO_8859_1));
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = server.accept();
        int number = connections.size();
        connections.add(socket);
        Thread reader = Thread.ofVirtual().unstarted(() -> serve(socket, number));
        readers.add(reader);
        reader.start();
      }
    } catch (IOException e) {
      // The test has closed the endpoint.
    }
  }

  private void serve(Socket socket, int number) {
    try (socket) {
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      String response = "";
      while (!response.endsWith(CLOSE) && in.readLine() != null) {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
          String[] parts = line.split(": ", 2);
          headers.put(parts[0], parts[1]);
        }
        var _ = in.skip(Long.parseLong(headers.getOrDefault("Content-Length", "0")));
        requests.add(new Request(number, headers));
        response = Optional.ofNullable(responses.poll()).orElse(NO_CONTENT);
        write(socket, response.replace(CLOSE, ""));
      }
    } catch (IOException e) {
      // The client has disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : connections) {
      socket.close();
    }
  }
}
