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
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP/1.1 requests to a server, or to any of several equivalent nodes with failover.
 * Thread-safe.
 *
 * <p>{@code docs/internals/retries.md} specifies the errors, deadlines and tokens. A missing
 * response is thrown as {@link OttlaException} with status 0. Except in {@link #callWithRetries}, a
 * request with a body is resent only if it is known to have had no effect. Redirects are not
 * followed.
 */
@Internal
public final class Transport implements AutoCloseable {
  /**
   * The version in {@code User-Agent}. A test and the release script compare it with the build's.
   */
  static final String VERSION = "2.0.0";

  private static final int UNAUTHORIZED = 401;
  private static final int PROXY_AUTHENTICATION_REQUIRED = 407;
  private static final int UNAVAILABLE = 503;

  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration HINT_COOLDOWN = Duration.ofMinutes(1);

  /** Matches the punctuation at the end of some JDK exception messages. */
  private static final Pattern TRAILING_PUNCTUATION = Pattern.compile("[.?!]+$");

  /** Matches the JDK's message for a non-TLS response to a TLS handshake. */
  private static final Pattern NO_TLS = Pattern.compile("(?i)unrecognized SSL message");

  /** The URLs of the deployment's nodes. Any node can serve any request. */
  private final List<String> urls;

  private final String userAgent;
  private final Credentials credentials;
  private final Proxies proxies;
  private final ExecutorService executor;

  // The JDK sets the connect timeout per client, so there is one client for each timeout. With a
  // single URL, both are the same instance.
  private final HttpClient longTimeoutClient;
  private final HttpClient shortTimeoutClient;

  /** The index of the URL to which the next request is sent. */
  private final AtomicInteger currentNode = new AtomicInteger();

  /**
   * The failovers since the last good response. With fewer than URLs, the current one is untried.
   */
  private final AtomicInteger failoverCount = new AtomicInteger();

  private final CountDownLatch aborted = new CountDownLatch(1);

  /** What each calling thread is waiting for, so that {@link #abort} can cancel it. */
  private final Map<Thread, Future<?>> awaited = new ConcurrentHashMap<>();

  /**
   * True if the current node was reached by the long-timeout client, which therefore holds the
   * connection to it.
   */
  private volatile boolean useLongTimeout;

  private final AtomicReference<@Nullable Consumer<Request>> nextReviewer = new AtomicReference<>();

  /**
   * After a failover, {@code Ottla-Node} routing hints are ignored until this time. They could lead
   * back to a node that its peers can reach but this client cannot.
   */
  private volatile long ignoreHintsUntilNanos = System.nanoTime();

  /**
   * Creates a transport. Any path in the server URL is prepended to every request path.
   *
   * @throws IllegalArgumentException if the environment's variable for the proxy is invalid
   */
  public Transport(ServerAddress server) {
    // Fail fast if Jackson is missing, rather than later with what looks like a lost response.
    Json.ensureLoaded();
    List<URI> uris = Stream.concat(Stream.of(server.url()), server.otherUrls().stream()).toList();
    uris.forEach(Transport::checkHostName);

    this.urls =
        Arrays.stream(server.toString().split(",", -1))
            .map(text -> text.endsWith("/") ? text.substring(0, text.length() - 1) : text)
            .toList();
    this.userAgent = server.product() + "/" + VERSION;
    this.proxies = Proxies.of(uris, System.getenv());
    this.executor = Executors.newCachedThreadPool(daemonThreadFactory("ottla-http"));
    this.credentials = new Credentials(server, executor);
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .executor(executor)
            .proxy(proxies);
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

  /** Returns the part of a call's deadline that one attempt may use, so that each URL is tried. */
  public long shareNanos(Duration callTimeout) {
    return NANOSECONDS.convert(callTimeout) / urls.size();
  }

  /**
   * Like {@link #call}, but retries until the deadline. An interrupt ends the call at once.
   *
   * @param timeout the deadline of the call, without the request's wait for events
   * @param waitsAtLimits whether the deadline starts again after {@code too_many_producers}, unless
   *     an attempt may have taken effect
   * @throws OttlaException the last failure. Its {@code mayBeAppended} covers all attempts
   */
  public <T> T callWithRetries(
      Request request,
      Duration timeout,
      boolean waitsAtLimits,
      Consumer<String> warnings,
      Function<Response, T> parser) {
    var retries = new Retries(Backoff.DEFAULT, warnings);
    long deadlineNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
    long attemptNanos = Math.min(NANOSECONDS.convert(request.timeout()), shareNanos(timeout));
    boolean mayBeAppended = false;
    while (true) {
      try {
        return call(request, Math.min(attemptNanos, deadlineNanos - System.nanoTime()), parser);
      } catch (OttlaException e) {
        mayBeAppended |= request.isUpload() ? e.mayBeAppended() : mayHaveTakenEffect(e);
        boolean waitsAtLimit =
            waitsAtLimits && !mayBeAppended && e.code().equals("too_many_producers");
        long remainingNanos = waitsAtLimit ? Long.MAX_VALUE : deadlineNanos - System.nanoTime();
        if (!e.retriable() || Thread.currentThread().isInterrupted() || remainingNanos <= 0) {
          throw e.withMayBeAppended(mayBeAppended);
        }
        try {
          long delayNanos = retries.onFailure(e);
          if (delayNanos >= remainingNanos || awaitAbort(delayNanos)) {
            throw e.withMayBeAppended(mayBeAppended);
          }
        } catch (InterruptedException interrupt) {
          throw interrupted(interrupt).withMayBeAppended(mayBeAppended);
        }
        if (waitsAtLimit) {
          deadlineNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
        }
      }
    }
  }

  private static boolean mayHaveTakenEffect(OttlaException failure) {
    return failure.attributes().get("may_be_appended") instanceof Boolean stated
        ? stated
        : failure.status() == 0 || failure.status() >= 500;
  }

  /**
   * Makes one attempt, and parses the successful response. An interrupt aborts the exchange.
   *
   * @param parser must throw {@link Response#malformed} unless the body is Ottla's, which it
   *     recognizes by a required field
   * @throws OttlaException for any other response, or if there is none
   */
  public <T> T call(Request request, Function<Response, T> parser) {
    Consumer<Request> reviewer = nextReviewer.get() == null ? null : nextReviewer.getAndSet(null);
    if (reviewer != null) {
      reviewer.accept(request);
    }
    return call(request, NANOSECONDS.convert(request.timeout()), parser);
  }

  /**
   * Shows the next request of {@link #call} to a reviewer first. Only for a transport that one
   * thread uses.
   *
   * @param reviewer may add parameters, make other calls, or throw to prevent the request
   */
  public void reviewNext(Consumer<Request> reviewer) {
    nextReviewer.set(reviewer);
  }

  private <T> T call(Request request, long timeoutNanos, Function<Response, T> parser) {
    Reply reply = send(request, System.nanoTime() + timeoutNanos + request.maxWait().toNanos());
    Response response = reply.response();
    if (response.status() >= 300) {
      boolean isUnavailable = response.status() == UNAVAILABLE || response.ottlasProblem() == null;
      throw classify(isUnavailable ? failOver(reply) : response, urls.get(reply.node()));
    }
    try {
      T result = parser.apply(response);
      failoverCount.set(0);
      response.headers().firstValue("Ottla-Node").ifPresent(url -> followHint(reply.node(), url));
      return result;
    } catch (OttlaException e) {
      throw e.code().equals("bad_response") ? failOver(reply).toBadResponse(e.getMessage()) : e;
    }
  }

  private OttlaException classify(Response error, String url) {
    if (error.status() == PROXY_AUTHENTICATION_REQUIRED) {
      return error.toBadResponse(proxies.explainRejection(URI.create(url)));
    }
    OttlaException failure = error.toException();
    if (!isTokenRejected(error)) {
      return failure;
    }
    // The supplier's next token may be valid.
    Map<String, Object> problem = new LinkedHashMap<>(failure.attributes());
    problem.put("retriable", true);
    return OttlaException.of(error.status(), problem);
  }

  /** Switches to the next node. If that has not failed yet, a retry need not wait for this one. */
  private Response failOver(Reply reply) {
    failOverFrom(reply.node());
    boolean isNextUntried = currentNode.get() != reply.node() && failoverCount.get() < urls.size();
    return isNextUntried ? reply.response().withoutRetryAfter() : reply.response();
  }

  /** Makes one attempt at a server that need not be Ottla, and returns any response. */
  public Response send(Request request) {
    return send(request, System.nanoTime() + NANOSECONDS.convert(request.timeout())).response();
  }

  /** A response, and the index of the URL that it came from. */
  private record Reply(int node, Response response) {}

  private Reply send(Request request, long deadlineNanos) {
    Reply reply = sendWithToken(request, deadlineNanos);
    for (int attempts = 1;
        attempts < urls.size() && isFromIsolatedNode(reply.response());
        attempts++) {
      failOverFrom(reply.node());
      reply = sendWithToken(request, deadlineNanos);
    }
    return reply;
  }

  /**
   * Returns whether an isolated node rejected the request, which is then safe to send elsewhere.
   */
  private static boolean isFromIsolatedNode(Response response) {
    return response.status() == UNAVAILABLE
        && Boolean.TRUE.equals(response.toException().attributes().get("isolated"));
  }

  /** Repeats the request once if the server rejects a token that can be renewed. */
  private Reply sendWithToken(Request request, long deadlineNanos) {
    if (aborted.getCount() == 0) {
      throw closed();
    }
    CompletableFuture<@Nullable String> header = credentials.header();
    Reply reply = exchange(request, awaitAuthorization(header, deadlineNanos), deadlineNanos);
    if (reply.response().status() == UNAUTHORIZED) {
      credentials.discard(header); // A gateway may check the token too.
    }
    if (!isTokenRejected(reply.response())) {
      return reply;
    }
    return exchange(
        request, awaitAuthorization(credentials.header(), deadlineNanos), deadlineNanos);
  }

  private boolean isTokenRejected(Response response) {
    return response.status() == UNAUTHORIZED
        && credentials.isRenewable()
        && response.ottlasProblem() != null;
  }

  private @Nullable String awaitAuthorization(
      CompletableFuture<@Nullable String> header, long deadlineNanos) {
    try {
      // A copy, because other requests wait for the same token.
      return await(header.copy(), deadlineNanos);
    } catch (OttlaException e) {
      throw e.withMayBeAppended(false);
    } catch (ExecutionException | TimeoutException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      String reason =
          cause instanceof TimeoutException
              ? "the supplier has not returned in time"
              : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
      throw OttlaException.noResponse("token_failed", "Cannot get a token: " + reason, cause)
          .withMayBeAppended(false);
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // a body wraps its array
  private HttpRequest toHttpRequest(Request request, String url, @Nullable String authorization)
      throws ConnectException {
    URI uri = resolveUri(url + request.target());
    ByteBuffer bytes = request.body();
    BodyPublisher body =
        bytes == null
            ? BodyPublishers.noBody()
            : BodyPublishers.fromPublisher(
                oneShotPublisher(new ByteArrayInputStream(bytes.array(), 0, bytes.limit())),
                bytes.limit());
    HttpRequest.Builder builder =
        HttpRequest.newBuilder(uri).method(request.method(), body).header("User-Agent", userAgent);
    request.headers().forEach(builder::header);
    if (authorization != null) {
      builder.header("Authorization", authorization);
    }
    String proxyAuthorization = proxies.authorization(uri);
    if (proxyAuthorization != null) {
      builder.header("Proxy-Authorization", proxyAuthorization);
    }
    return builder.build();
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
  private Reply exchange(Request request, @Nullable String authorization, long deadlineNanos) {
    HttpClient client = useLongTimeout ? longTimeoutClient : shortTimeoutClient;
    boolean anyTimedOut = false;
    for (int attempts = 1; ; attempts++) {
      int node = currentNode.get();
      try {
        HttpResponse<byte[]> response =
            attempt(client, toHttpRequest(request, urls.get(node), authorization), deadlineNanos);
        useLongTimeout = client.equals(longTimeoutClient);
        return new Reply(node, toResponse(urls.get(node), response));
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
          OttlaException failure = translateFailure(e, request);
          throw unsent || e.getCause() instanceof SSLHandshakeException
              ? failure.withMayBeAppended(false)
              : failure;
        }
        client = allTried ? longTimeoutClient : client;
      }
    }
  }

  private Response toResponse(String url, HttpResponse<byte[]> response) {
    return new Response(
        proxies.describe(url),
        response.statusCode(),
        response.headers(),
        // A proxy's response to CONNECT has none.
        Objects.requireNonNullElse(response.body(), new byte[0]),
        Response.parseRetryAfter(response.headers(), Instant.now()));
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
      failoverCount.updateAndGet(count -> Math.min(count + 1, urls.size()));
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
    return await(
        executor.submit(() -> client.send(request, BodyHandlers.ofByteArray())), deadlineNanos);
  }

  /** Waits for the task, and cancels it at the deadline, an interrupt or an abort. */
  private <T extends @Nullable Object> T await(Future<T> task, long deadlineNanos)
      throws ExecutionException, TimeoutException {
    awaited.put(Thread.currentThread(), task);
    try {
      if (aborted.getCount() == 0) {
        throw closed();
      }
      return task.get(deadlineNanos - System.nanoTime(), NANOSECONDS);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (CancellationException e) {
      throw closed();
    } finally {
      task.cancel(true);
      awaited.remove(Thread.currentThread());
    }
  }

  private static OttlaException closed() {
    return OttlaException.of("closed", "The request was aborted because the client is closed.");
  }

  /** Makes the requests in progress and all later ones fail with the code {@code closed}. */
  public void abort() {
    aborted.countDown();
    awaited.values().forEach(task -> task.cancel(true));
  }

  /** Waits for up to the given time, and returns whether the transport has been aborted. */
  public boolean awaitAbort(long timeoutNanos) throws InterruptedException {
    return aborted.await(timeoutNanos, NANOSECONDS);
  }

  private String describeUrls() {
    return urls.stream().map(proxies::describe).collect(Collectors.joining(", "));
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
      return closed();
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
   * Aborts all requests, and waits up to 500 ms for them to end. This also stops the HTTP client's
   * selector thread, which would otherwise delay JVM exit by 300 ms.
   */
  @Override
  public void close() {
    abort();
    List<HttpClient> clients = List.of(shortTimeoutClient, longTimeoutClient);
    Thread closer =
        daemonThreadFactory("ottla-http-close").newThread(() -> clients.forEach(HttpClient::close));
    closer.start();
    try {
      closer.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    executor.shutdown();
  }
}
