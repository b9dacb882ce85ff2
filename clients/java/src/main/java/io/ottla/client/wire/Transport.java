package io.ottla.client.wire;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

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
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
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
 * Sends requests to a server over HTTP/1.1, or to one of several nodes that answer alike. Every
 * status is an answer. Every failure is an {@link OttlaException} with status 0. A request with a
 * body is never repeated here; others may be. Thread-safe.
 */
public final class Transport implements AutoCloseable {

  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration WARY = Duration.ofMinutes(1);

  /** The punctuation at the end of some of Java's own messages. */
  private static final Pattern END_OF_SENTENCE = Pattern.compile("[.?!]+$");

  /** Java's messages if the answer to a TLS handshake is something else. */
  private static final Pattern NO_TLS = Pattern.compile("(?i)unrecognized SSL message");

  /** The URLs of the deployment's nodes; any of them can answer. */
  private final List<String> urls;

  /** The {@code Authorization} header of every request; null if there are no credentials. */
  private final @Nullable String authorization;

  private final ExecutorService threads;

  // Java sets the time to connect for a whole client. With one server, these two are the same.
  private final HttpClient patient;
  private final HttpClient quick;

  /** The index of the URL that answered last. */
  private final AtomicInteger current = new AtomicInteger();

  /** True if the patient client has reached the current node, and so has a connection to it. */
  private volatile boolean isPatient;

  /**
   * Until then, no short way is taken. It may lead back to a node that only other nodes can reach.
   */
  private volatile long waryUntilNanos = System.nanoTime();

  /**
   * Creates a transport to a server. The path of the server's URL, if it has one, stands before the
   * path of every request.
   */
  public Transport(ServerAddress server) {
    Json.load(); // if Jackson is missing, this fails here, not later as a missing answer
    URI url = server.url();
    Stream.concat(Stream.of(url), server.others().stream()).forEach(Transport::checkName);

    this.urls =
        Arrays.stream(server.toString().split(",", -1))
            .map(text -> text.endsWith("/") ? text.substring(0, text.length() - 1) : text)
            .toList();
    this.authorization = authorization(server);
    this.threads = Executors.newCachedThreadPool(daemons("ottla-http"));
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(threads);
    if (!"https".equalsIgnoreCase(url.getScheme())) {
      builder.sslContext(Tls.trustingNobody()).sslParameters(new SSLParameters());
    } else if (server.certificates() != null || server.clientCertificate() != null) {
      builder.sslContext(Tls.context(server));
    }
    this.patient = builder.connectTimeout(Duration.ofSeconds(10)).build();
    this.quick = urls.size() == 1 ? patient : builder.connectTimeout(Duration.ofSeconds(2)).build();
  }

  private static void checkName(URI url) {
    if (url.getHost() == null && "https".equals(url.getScheme())) {
      throw OttlaException.of(
          "untrusted_server",
          "Java checks no certificate for a name such as "
              + nameOf(url)
              + ". Give the server another name, of letters, digits and hyphens.");
    }
  }

  /** Returns the host of a URL for which {@link URI#getHost} has none. */
  private static String nameOf(URI url) {
    return url.getRawAuthority().replaceFirst(".*@", "").replaceFirst(":.*", "");
  }

  /**
   * Returns the URI as Java's client takes it. That client refuses names such as {@code
   * my_ottla_1}, so it gets the address that the name has now.
   */
  private static URI reachable(String text) throws ConnectException {
    URI uri = URI.create(text);
    if (uri.getHost() != null) {
      return uri;
    }
    String name = nameOf(uri);
    try {
      String address = InetAddress.getByName(name).getHostAddress();
      String host = address.contains(":") ? "[" + address + "]" : address;
      return URI.create("http://" + host + text.substring(("http://" + name).length()));
    } catch (UnknownHostException e) {
      ConnectException unsent = new ConnectException(e.getMessage());
      unsent.initCause(new UnresolvedAddressException()); // as Java's client reports it
      throw unsent;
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

  /** Returns a factory of threads that keep no program alive. */
  public static ThreadFactory daemons(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Sets the thread's interrupt status again, and returns the failure to throw. */
  public static OttlaException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return OttlaException.noAnswer("interrupted", "Interrupted while waiting for an answer.", e);
  }

  /** Sends the request and waits for the whole answer. An interrupt ends the exchange. */
  public Response send(Request request) {
    byte[] bytes = request.body();
    BodyPublisher body =
        bytes == null
            ? null
            : BodyPublishers.fromPublisher(once(new ByteArrayInputStream(bytes)), bytes.length);
    HttpResponse<byte[]> response = exchange(request, body, BodyHandlers.ofByteArray());
    return new Response(response.statusCode(), response.headers(), response.body());
  }

  /**
   * Sends the request, and returns the body of the answer while it arrives. The caller closes it.
   * An answer of status 300 or more is thrown as its failure.
   */
  public InputStream download(Request request) {
    HttpResponse<InputStream> response = exchange(request, null, BodyHandlers.ofInputStream());
    if (response.statusCode() >= 300) {
      throw whole(request, response).failure();
    }
    return response.body();
  }

  /**
   * Sends the request with a body of any size, and waits for the answer however long it takes.
   *
   * @param body the body, which is read once and closed
   */
  public Response upload(Request request, InputStream body) {
    request.timeout(ChronoUnit.FOREVER.getDuration());
    return whole(request, exchange(request, once(body), BodyHandlers.ofInputStream()));
  }

  /**
   * Returns a body that is given only once. Java's client repeats a GET by itself when its
   * connection ends. That repeat fails here, before it reaches the server.
   */
  private static BodyPublisher once(InputStream body) {
    AtomicBoolean given = new AtomicBoolean();
    @SuppressWarnings("InputStreamSlowMultibyteRead") // it has no bytes
    InputStream ended =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("the connection ended before the answer");
          }
        };
    return BodyPublishers.ofInputStream(() -> given.getAndSet(true) ? ended : body);
  }

  /**
   * Tries one node after the other, for as long as nothing could be sent. Each node first gets a
   * short time to connect, so that a dead one costs little. A TLS handshake may need longer. So if
   * none was reached and one was slow, each gets as long as a single server.
   */
  private <T> HttpResponse<T> exchange(
      Request request, @Nullable BodyPublisher body, BodyHandler<T> handler) {
    long endNanos = System.nanoTime() + NANOSECONDS.convert(request.timeout());
    HttpRequest.Builder head = HttpRequest.newBuilder();
    head.method(request.method(), body == null ? BodyPublishers.noBody() : body);
    request.headers().forEach(head::header);
    if (authorization != null) {
      head.header("Authorization", authorization);
    }
    HttpClient client = isPatient ? patient : quick;
    boolean anySlow = false;
    for (int tried = 1; ; tried++) {
      int node = current.get();
      try {
        head.uri(reachable(urls.get(node) + request.target()));
        HttpResponse<T> response = attempt(client, head.build(), handler, endNanos);
        isPatient = client.equals(patient);
        if (response.statusCode() == 503) {
          moveOnFrom(node);
        } else {
          response.headers().firstValue("Ottla-Node").ifPresent(url -> follow(node, url));
        }
        return response;
      } catch (RejectedExecutionException e) {
        throw failure(e, request);
      } catch (ConnectException | ExecutionException | TimeoutException e) {
        moveOnFrom(node);
        boolean slow = e.getCause() instanceof HttpConnectTimeoutException;
        boolean unsent = slow || Tls.cause(e, ConnectException.class).isPresent();
        anySlow |= slow;
        boolean allTried = tried % urls.size() == 0;
        boolean hopeless = allTried && (!anySlow || client.equals(patient));
        if (!unsent || hopeless || System.nanoTime() - endNanos >= 0) {
          throw failure(e, request);
        }
        client = allTried ? patient : client;
      }
    }
  }

  /**
   * Lets the next request go to the node that has answered, if it is a given one. No other address
   * gets the credentials.
   */
  private void follow(int node, String url) {
    if (urls.contains(url)
        && System.nanoTime() - waryUntilNanos >= 0
        && current.compareAndSet(node, urls.indexOf(url))) {
      isPatient = false;
    }
  }

  /** Lets the next request go to the next node, unless another thread has seen to it already. */
  private void moveOnFrom(int node) {
    waryUntilNanos = System.nanoTime() + WARY.toNanos();
    if (current.compareAndSet(node, (node + 1) % urls.size())) {
      isPatient = false;
    }
  }

  /**
   * Limits the whole exchange. Java's own time-out ends with the head, but a body may stall, too.
   */
  private <T> HttpResponse<T> attempt(
      HttpClient client, HttpRequest request, BodyHandler<T> handler, long endNanos)
      throws ExecutionException, TimeoutException {
    // Not sendAsync: it answers through the common pool, which the program may keep busy.
    Future<HttpResponse<T>> exchange = threads.submit(() -> client.send(request, handler));
    try {
      return exchange.get(endNanos - System.nanoTime(), NANOSECONDS);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      exchange.cancel(true);
    }
  }

  private Response whole(Request request, HttpResponse<InputStream> response) {
    try (InputStream body = response.body()) {
      return new Response(response.statusCode(), response.headers(), body.readAllBytes());
    } catch (IOException e) {
      throw failure(e, request);
    }
  }

  private String shown() {
    return urls.stream().map(url -> url + proxyOf(url)).collect(Collectors.joining(", "));
  }

  /** Names the proxy that Java's settings choose for a URL; empty if they choose none. */
  private static String proxyOf(String url) {
    ProxySelector selector = ProxySelector.getDefault();
    List<Proxy> proxies = selector == null ? List.of() : selector.select(URI.create(url));
    return !proxies.isEmpty()
            && proxies.get(0).type() == Proxy.Type.HTTP
            && proxies.get(0).address() instanceof InetSocketAddress proxy
        ? " through the proxy " + proxy.getHostString() + ":" + proxy.getPort()
        : "";
  }

  /** Describes the failure of an exchange, or of the wait for it. */
  public OttlaException failure(Throwable failure, @Nullable Request request) {
    Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
    if (cause instanceof OttlaException known) {
      return known;
    }
    if (cause instanceof LinkageError) {
      return OttlaException.of("class_missing", "The class path is not complete: " + cause + ".");
    }
    if (cause instanceof TimeoutException || cause instanceof HttpConnectTimeoutException) {
      return OttlaException.noAnswer(
          "request_timeout", shown() + " gave no answer in time.", cause);
    }
    if (cause instanceof RejectedExecutionException) {
      return OttlaException.of("closed", "The request was given up.");
    }
    Optional<String> untrusted = Tls.distrust(cause);
    if (untrusted.isPresent()) {
      return OttlaException.of(
          "untrusted_server", shown() + " is not trusted: " + untrusted.get() + ".", cause);
    }
    String what = request == null ? "" : " (" + request.method() + " " + request.target() + ")";
    return OttlaException.noAnswer(
        "connection_failed",
        "No answer from " + shown() + what + ": " + reason(cause) + ".",
        cause);
  }

  /** Describes a failure in words, since Java names a refused connection only by its class. */
  private static String reason(Throwable cause) {
    if (Tls.cause(cause, UnresolvedAddressException.class).isPresent()) {
      return "no host of that name is known";
    }
    if (cause instanceof ConnectException) {
      return "nothing accepts connections there";
    }
    String message = cause.getMessage();
    if (cause instanceof SSLException && message != null && NO_TLS.matcher(message).find()) {
      return "it speaks no TLS; write http:// in place of https://";
    }
    return message == null
        ? "the connection failed"
        : END_OF_SENTENCE.matcher(message).replaceAll("");
  }

  /**
   * Ends the client's own thread too, where Java can (from 21 on). A JVM that ends while this
   * thread waits takes 300 ms longer. Waits at most 500 ms for exchanges that are still under way.
   */
  @Override
  public void close() {
    List<HttpClient> clients = List.of(quick, patient);
    if (patient instanceof AutoCloseable) {
      Thread closing =
          daemons("ottla-http-close").newThread(() -> clients.forEach(Transport::close));
      closing.start();
      try {
        closing.join(CLOSE_TIMEOUT.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    threads.shutdown();
  }

  private static void close(HttpClient client) {
    try {
      ((AutoCloseable) client).close();
    } catch (Exception e) {
      throw new IllegalStateException(e); // it declares none
    }
  }
}
