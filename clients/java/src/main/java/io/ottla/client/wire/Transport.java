package io.ottla.client.wire;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP/1.1 requests to a server, or to any of several equivalent nodes with failover.
 * Thread-safe.
 *
 * <p>Responses are returned regardless of status. Transport failures are thrown as {@link
 * OttlaException} with status 0. A request with a body is never resent by this class; one without a
 * body may be.
 */
@Internal
public final class Transport implements AutoCloseable {

  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration HINT_COOLDOWN = Duration.ofMinutes(1);

  /** Matches the punctuation at the end of some JDK exception messages. */
  private static final Pattern TRAILING_PUNCTUATION = Pattern.compile("[.?!]+$");

  /** Matches the JDK's message for a non-TLS response to a TLS handshake. */
  private static final Pattern NO_TLS = Pattern.compile("(?i)unrecognized SSL message");

  /** The URLs of the deployment's nodes. Any node can serve any request. */
  private final List<String> urls;

  /** The {@code Authorization} header of every request; null if there are no credentials. */
  private final @Nullable String authorization;

  private final ExecutorService executor;

  // The JDK sets the connect timeout per client, so there is one client for each timeout. With a
  // single URL, both are the same instance.
  private final HttpClient longTimeoutClient;
  private final HttpClient shortTimeoutClient;

  /** The index of the URL to which the next request is sent. */
  private final AtomicInteger currentNode = new AtomicInteger();

  /**
   * True if the current node was reached by the long-timeout client, which therefore holds the
   * connection to it.
   */
  private volatile boolean useLongTimeout;

  /**
   * After a failover, {@code Ottla-Node} routing hints are ignored until this time. They could lead
   * back to a node that its peers can reach but this client cannot.
   */
  private volatile long ignoreHintsUntilNanos = System.nanoTime();

  /** Creates a transport. Any path in the server URL is prepended to every request path. */
  public Transport(ServerAddress server) {
    // Fail fast if Jackson is missing, rather than later with what looks like a lost response.
    Json.ensureLoaded();
    URI url = server.url();
    Stream.concat(Stream.of(url), server.otherUrls().stream()).forEach(Transport::checkHostName);

    this.urls =
        Arrays.stream(server.toString().split(",", -1))
            .map(text -> text.endsWith("/") ? text.substring(0, text.length() - 1) : text)
            .toList();
    this.authorization = authorization(server);
    this.executor = Executors.newCachedThreadPool(daemonThreadFactory("ottla-http"));
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(executor);
    if (urls.stream().noneMatch(text -> text.startsWith("https:"))) {
      builder.sslContext(Tls.emptyContext()).sslParameters(new SSLParameters());
    } else if (server.certificates() != null || server.clientCertificate() != null) {
      builder.sslContext(Tls.context(server));
    }
    this.longTimeoutClient = builder.connectTimeout(Duration.ofSeconds(10)).build();
    this.shortTimeoutClient =
        urls.size() == 1
            ? longTimeoutClient
            : builder.connectTimeout(Duration.ofSeconds(2)).build();
  }

  private static void checkHostName(URI url) {
    if (url.getHost() == null && "https".equals(url.getScheme())) {
      throw OttlaException.of(
          "tls_failed",
          "Java cannot verify a certificate for the host name "
              + rawHost(url)
              + ". Use a host name that contains only letters, digits and hyphens.");
    }
  }

  /** Extracts the host from a URL for which {@link URI#getHost} returns null. */
  private static String rawHost(URI url) {
    return url.getRawAuthority().replaceFirst(".*@", "").replaceFirst(":.*", "");
  }

  /**
   * Returns a URI that {@link HttpClient} accepts. It rejects host names such as {@code
   * my_ottla_1}, so these are resolved to their current IP address.
   */
  private static URI resolveUri(String text) throws ConnectException {
    URI uri = URI.create(text);
    if (uri.getHost() != null) {
      return uri;
    }
    String name = rawHost(uri);
    try {
      String address = InetAddress.getByName(name).getHostAddress();
      String host = address.contains(":") ? "[" + address + "]" : address;
      return URI.create("http://" + host + text.substring(("http://" + name).length()));
    } catch (UnknownHostException e) {
      ConnectException failure = new ConnectException(e.getMessage());
      failure.initCause(new UnresolvedAddressException()); // same cause as HttpClient's
      throw failure;
    }
  }

  private static @Nullable String authorization(ServerAddress server) {
    if (server.token() != null) {
      return "Bearer " + server.token();
    }
    String authority = server.url().getAuthority();
    int end = authority.lastIndexOf('@');
    return end < 0
        ? null
        : "Basic "
            + Base64.getEncoder()
                .encodeToString(authority.substring(0, end).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns a factory for daemon threads with the given name. */
  public static ThreadFactory daemonThreadFactory(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Restores the thread's interrupt status and returns the exception to throw. */
  public static OttlaException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return OttlaException.noResponse("interrupted", "Interrupted while waiting for a response.", e);
  }

  /** Sends the request and blocks for the complete response. An interrupt aborts the exchange. */
  public Response send(Request request) {
    Response response = sendOnce(request);
    for (int attempts = 1; attempts < urls.size() && isFromIsolatedNode(response); attempts++) {
      response = sendOnce(request);
    }
    return response;
  }

  /**
   * Returns whether an isolated node rejected the request, which is then safe to send elsewhere.
   */
  private static boolean isFromIsolatedNode(Response response) {
    return response.status() == 503
        && Boolean.TRUE.equals(response.toException().attributes().get("isolated"));
  }

  private Response sendOnce(Request request) {
    byte[] bytes = request.body();
    BodyPublisher body =
        bytes == null
            ? null
            : BodyPublishers.fromPublisher(
                oneShotPublisher(new ByteArrayInputStream(bytes)), bytes.length);
    HttpResponse<byte[]> response = exchange(request, body);
    return new Response(response.statusCode(), response.headers(), response.body());
  }

  /**
   * Returns a publisher that supplies the body only once. {@link HttpClient} automatically retries
   * a GET when the connection closes; this makes that retry fail before it reaches the server.
   */
  private static BodyPublisher oneShotPublisher(InputStream body) {
    AtomicBoolean consumed = new AtomicBoolean();
    @SuppressWarnings("InputStreamSlowMultibyteRead") // read() always throws
    InputStream failingStream =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("the connection was closed before the response");
          }
        };
    return BodyPublishers.ofInputStream(() -> consumed.getAndSet(true) ? failingStream : body);
  }

  /**
   * Sends the request, failing over to the next node only if no connection could be established.
   * The first pass uses the short connect timeout, to skip dead nodes quickly. Because a TLS
   * handshake may need longer, a second pass uses the long timeout if all nodes failed and at least
   * one timed out.
   */
  private HttpResponse<byte[]> exchange(Request request, @Nullable BodyPublisher body) {
    long deadlineNanos = System.nanoTime() + NANOSECONDS.convert(request.timeout());
    HttpRequest.Builder builder = HttpRequest.newBuilder();
    builder.method(request.method(), body == null ? BodyPublishers.noBody() : body);
    request.headers().forEach(builder::header);
    if (authorization != null) {
      builder.header("Authorization", authorization);
    }
    HttpClient client = useLongTimeout ? longTimeoutClient : shortTimeoutClient;
    boolean anyTimedOut = false;
    for (int attempts = 1; ; attempts++) {
      int node = currentNode.get();
      try {
        builder.uri(resolveUri(urls.get(node) + request.target()));
        HttpResponse<byte[]> response = attempt(client, builder.build(), deadlineNanos);
        useLongTimeout = client.equals(longTimeoutClient);
        if (response.statusCode() == 503) {
          failOverFrom(node);
        } else {
          response.headers().firstValue("Ottla-Node").ifPresent(url -> followHint(node, url));
        }
        return response;
      } catch (RejectedExecutionException e) {
        throw translateFailure(e, request);
      } catch (ConnectException | ExecutionException | TimeoutException e) {
        failOverFrom(node);
        boolean connectTimedOut = e.getCause() instanceof HttpConnectTimeoutException;
        boolean unsent = connectTimedOut || Tls.findCause(e, ConnectException.class).isPresent();
        anyTimedOut |= connectTimedOut;
        boolean allTried = attempts % urls.size() == 0;
        boolean exhausted = allTried && (!anyTimedOut || client.equals(longTimeoutClient));
        if (!unsent || exhausted || System.nanoTime() - deadlineNanos >= 0) {
          throw translateFailure(e, request);
        }
        client = allTried ? longTimeoutClient : client;
      }
    }
  }

  /**
   * Routes later requests directly to the node that served this one. Only configured URLs are
   * accepted, so that credentials are never sent elsewhere.
   */
  private void followHint(int node, String url) {
    if (urls.contains(url)
        && System.nanoTime() - ignoreHintsUntilNanos >= 0
        && currentNode.compareAndSet(node, urls.indexOf(url))) {
      useLongTimeout = false;
    }
  }

  /** Switches to the next node, unless another thread has already done so. */
  private void failOverFrom(int node) {
    ignoreHintsUntilNanos = System.nanoTime() + HINT_COOLDOWN.toNanos();
    if (currentNode.compareAndSet(node, (node + 1) % urls.size())) {
      useLongTimeout = false;
    }
  }

  /**
   * Runs one exchange under a deadline. The JDK's request timeout covers only the response headers,
   * but the body can stall too.
   */
  private HttpResponse<byte[]> attempt(HttpClient client, HttpRequest request, long deadlineNanos)
      throws ExecutionException, TimeoutException {
    // Avoid sendAsync: it completes on the common pool, which the application may saturate.
    Future<HttpResponse<byte[]>> exchange =
        executor.submit(() -> client.send(request, BodyHandlers.ofByteArray()));
    try {
      return exchange.get(deadlineNanos - System.nanoTime(), NANOSECONDS);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      exchange.cancel(true);
    }
  }

  private String describeUrls() {
    return urls.stream().map(url -> url + describeProxy(url)).collect(Collectors.joining(", "));
  }

  /**
   * Returns a message suffix with the HTTP proxy that the JVM selects for the URL; empty if there
   * is none.
   */
  private static String describeProxy(String url) {
    ProxySelector selector = ProxySelector.getDefault();
    List<Proxy> proxies = selector == null ? List.of() : selector.select(URI.create(url));
    return !proxies.isEmpty()
            && proxies.get(0).type() == Proxy.Type.HTTP
            && proxies.get(0).address() instanceof InetSocketAddress proxy
        ? " through the proxy " + proxy.getHostString() + ":" + proxy.getPort()
        : "";
  }

  /** Converts the failure of an exchange, or of waiting for one, to an {@link OttlaException}. */
  public OttlaException translateFailure(Throwable failure, @Nullable Request request) {
    Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
    if (cause instanceof OttlaException translated) {
      return translated;
    }
    if (cause instanceof LinkageError) {
      return OttlaException.of("class_missing", "The class path is incomplete: " + cause + ".");
    }
    if (cause instanceof TimeoutException || cause instanceof HttpConnectTimeoutException) {
      return OttlaException.noResponse(
          "no_response", "Timed out waiting for a response from " + describeUrls() + ".", cause);
    }
    if (cause instanceof RejectedExecutionException) {
      return OttlaException.of("closed", "The request was aborted because the client is closed.");
    }
    Optional<String> trustFailure = Tls.describeTrustFailure(cause);
    if (trustFailure.isPresent()) {
      return OttlaException.of(
          "tls_failed", describeUrls() + " is not trusted: " + trustFailure.get() + ".", cause);
    }
    if (cause instanceof SSLException && NO_TLS.matcher(cause.toString()).find()) {
      return OttlaException.of(
          "tls_failed",
          describeUrls() + " does not use TLS; use http:// instead of https://.",
          cause);
    }
    String requestInfo =
        request == null ? "" : " (" + request.method() + " " + request.target() + ")";
    return OttlaException.noResponse(
        "no_response",
        "No response from " + describeUrls() + requestInfo + ": " + describeCause(cause) + ".",
        cause);
  }

  /**
   * Returns a readable reason. The JDK reports connect failures by exception type only, without a
   * message.
   */
  private static String describeCause(Throwable cause) {
    if (Tls.findCause(cause, UnresolvedAddressException.class).isPresent()) {
      return "unknown host";
    }
    if (cause instanceof ConnectException) {
      return "could not connect";
    }
    String message = cause.getMessage();
    return message == null
        ? "the connection failed"
        : TRAILING_PUNCTUATION.matcher(message).replaceAll("");
  }

  /**
   * Closes the transport, waiting up to 500 ms for in-flight exchanges. On Java 21 and later, this
   * also stops the HTTP client's selector thread, which would otherwise delay JVM exit by 300 ms.
   */
  @Override
  public void close() {
    List<HttpClient> clients = List.of(shortTimeoutClient, longTimeoutClient);
    if (longTimeoutClient instanceof AutoCloseable) {
      Thread closer =
          daemonThreadFactory("ottla-http-close")
              .newThread(() -> clients.forEach(Transport::close));
      closer.start();
      try {
        closer.join(CLOSE_TIMEOUT.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    executor.shutdown();
  }

  private static void close(HttpClient client) {
    try {
      ((AutoCloseable) client).close();
    } catch (Exception e) {
      throw new IllegalStateException(e); // HttpClient.close() has no checked exceptions
    }
  }
}
