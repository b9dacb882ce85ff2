package io.ottla.storage.bucket;

import com.sun.net.httpserver.HttpServer;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

/**
 * A store in memory whose writes first pass through the S3 client, and share a limited rate. The
 * limit applies where the client reads the body, because the socket buffers of a loopback
 * connection would hide it. Thread-safe.
 */
public final class SlowLinkStore implements ObjectStore {
  /** Lets a sender that was scheduled late catch up, so that a busy machine lowers no rate. */
  private static final long BURST_NANOS = Duration.ofSeconds(1).toNanos();

  private final MemoryStore objects = new MemoryStore();
  private final HttpServer server;
  private final S3Store client;

  // Guarded by the monitor.
  private long bytesPerSecond = Long.MAX_VALUE;
  private long idleAtNanos = System.nanoTime();

  /** Starts the service. The timeout is that of {@link S3Store.Options}. */
  public SlowLinkStore(Duration timeout) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(200, -1);
          }
        });
    server.start();
    String url = "s3://name?region=auto&endpoint=http://127.0.0.1:" + server.getAddress().getPort();
    client =
        new S3Store(
            (BucketUrl.S3) BucketUrl.parse(url),
            new S3Store.Options(
                Optional.of(() -> AwsBasicCredentials.create("id", "secret")),
                Optional.empty(),
                timeout));
  }

  public synchronized void limitTo(long newBytesPerSecond) {
    bytesPerSecond = newBytesPerSecond;
  }

  /** Returns how long it takes until these bytes and all earlier ones are sent. */
  private synchronized Duration enqueue(int bytes) {
    long nowNanos = System.nanoTime();
    idleAtNanos = Math.max(idleAtNanos, nowNanos - BURST_NANOS);
    idleAtNanos += bytes * 1_000_000_000L / bytesPerSecond;
    return Duration.ofNanos(idleAtNanos - nowNanos);
  }

  /** Returns the bytes that were sent. */
  private Content send(String key, Content content) throws IOException {
    byte[] sent = new byte[Math.toIntExact(content.sizeBytes())];
    client.replace(key, new Content(sent.length, () -> new Body(content.open(), sent)));
    return Content.of(sent);
  }

  /** The client also reads the body for its checksum and its signature. */
  private static boolean isCalledByTheConnection() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith("org.apache.hc")));
  }

  private final class Body extends BulkInputStream {
    private final InputStream source;
    private final byte[] sent;
    private int position;

    Body(InputStream source, byte[] sent) {
      this.source = source;
      this.sent = sent;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      int count = source.read(target, offset, length);
      if (count > 0 && isCalledByTheConnection()) {
        System.arraycopy(target, offset, sent, position, count);
        position += count;
        try {
          LoadPause.pause(enqueue(count));
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException();
        }
      }
      return count;
    }

    @Override
    public void close() throws IOException {
      source.close();
    }
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    return objects.create(key, send(key, content));
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    objects.replace(key, send(key, content));
  }

  @Override
  public InputStream open(String key) throws IOException {
    return objects.open(key);
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return objects.open(key, positionBytes, lengthBytes);
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    return objects.list(prefix, startAfter, limit);
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    return objects.listDirectories(prefix);
  }

  @Override
  public void delete(String key) throws IOException {
    objects.delete(key);
  }

  @Override
  public String location() {
    return objects.location();
  }

  @Override
  public void close() {
    client.close();
    server.stop(0);
  }
}
