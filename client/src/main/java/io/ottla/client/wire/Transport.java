package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import io.ottla.client.RequestListener;
import io.ottla.client.ServerAddress;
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
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to a server over HTTP/1.1, or to one of several nodes that answer alike. Every
 * status is an answer. Every failure, thrown or in a future, is an {@link OttlaException} with
 * status 0. A request with a body is never repeated here; others may be. Thread-safe.
 */
public final class Transport implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Transport.class.getName());
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

  /** The punctuation at the end of some of Java's own messages. */
  private static final Pattern END_OF_SENTENCE = Pattern.compile("[.?!]+$");

  /** Java's messages if the answer to a TLS handshake is something else. */
  private static final Pattern NO_TLS = Pattern.compile("(?i)unrecognized SSL message");

  /** The URLs of the deployment's nodes; any of them can answer. */
  private final List<String> urls;

  /** The {@code Authorization} header of every request; null if there are no credentials. */
  private final @Nullable String authorization;

  private final ExecutorService threads;
  private final Failover failover;

  private final @Nullable RequestListener listener;

  /** Creates a transport to a server, without a listener. */
  public Transport(ServerAddress server) {
    this(server, null);
  }

  /**
   * Creates a transport to a server. The path of the server's URL, if it has one, stands before the
   * path of every request.
   *
   * @param listener a listener that is told of every request; null for none
   */
  public Transport(ServerAddress server, @Nullable RequestListener listener) {
    Json.load(); // if Jackson is missing, this fails here, not later as a missing answer
    URI url = server.url();
    Stream.concat(Stream.of(url), server.others().stream()).forEach(Transport::checkName);
    this.listener = listener;
    this.urls =
        Arrays.stream(server.toString().split(",", -1))
            .map(text -> text.endsWith("/") ? text.substring(0, text.length() - 1) : text)
            .toList();
    this.authorization = authorization(server);
    this.threads =
        Executors.newCachedThreadPool(
            task -> {
              Thread thread = new Thread(task, "ottla-http");
              thread.setDaemon(true);
              return thread;
            });
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(threads);
    if (!"https".equalsIgnoreCase(url.getScheme())) {
      builder.sslContext(trustingNobody()).sslParameters(new SSLParameters());
    } else if (server.certificates() != null || server.clientCertificate() != null) {
      builder.sslContext(contextOf(server));
    }
    this.failover = new Failover(urls, builder);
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

  /** Returns a context with the server's own certificates; where it has none, the usual ones. */
  private static SSLContext contextOf(ServerAddress server) {
    Path shown = server.clientCertificate();
    Path key = server.clientKey();
    Path trusted = server.certificates();
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          shown == null ? null : ClientKey.in(shown, key == null ? shown : key),
          trusted == null ? null : TrustedCertificates.in(trusted),
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  /**
   * Returns a context for plain HTTP. The usual one reads all certificates, which takes a tenth of
   * a second.
   */
  private static SSLContext trustingNobody() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[0], new TrustManager[0], null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }

  /** Returns the threads for work that waits for answers. They refuse work after {@link #close}. */
  public Executor threads() {
    return threads;
  }

  /** Sends the request and waits for the whole answer. */
  public Response send(Request request) {
    return await(sendAsync(request), request.timeout());
  }

  /**
   * Sends the request. The future is completed with the whole answer, or fails after the request's
   * time-out. Cancelling the future ends the exchange.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // whatever happens there completes the result
  public CompletableFuture<Response> sendAsync(Request request) {
    long startNanos = System.nanoTime();
    CompletableFuture<HttpResponse<byte[]>> exchange =
        exchange(request, failover.first(request.timeout()));
    CompletableFuture<Response> result = new CompletableFuture<>();
    exchange.whenComplete(
        (response, failure) -> {
          try {
            tell(request, response, System.nanoTime() - startNanos);
            if (failure == null) {
              result.complete(
                  new Response(response.statusCode(), response.headers(), response.body()));
            }
          } catch (Throwable e) { // such as a missing class: the caller must learn of it
            result.completeExceptionally(failure(e, request));
          }
          if (failure != null) {
            result.completeExceptionally(failure(failure, request));
          }
        });
    // The exchange's own timeout ends with the head of the answer; the body may stall as well.
    CompletableFuture<Boolean> timer =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, request.timeout().toMillis(), TimeUnit.MILLISECONDS);
    timer.thenRun(() -> result.completeExceptionally(failure(new TimeoutException(), request)));
    result.whenComplete(
        (response, failure) -> {
          timer.cancel(false);
          if (failure != null) {
            exchange.cancel(true);
          }
        });
    return result;
  }

  /**
   * Sends the request, and returns the body of the answer while it arrives. The caller closes it.
   * An answer of status 300 or more is thrown as its failure.
   */
  public InputStream download(Request request) {
    HttpResponse<InputStream> response =
        sendNow(request, head(request, BodyPublishers.noBody()).timeout(request.timeout()));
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
    BodyPublisher once = new SentOnce(BodyPublishers.ofInputStream(() -> body));
    return whole(request, sendNow(request, head(request, once)));
  }

  private HttpResponse<InputStream> sendNow(Request request, HttpRequest.Builder head) {
    Failover.Attempt attempt = failover.first(request.timeout());
    while (true) {
      try {
        head.uri(reachable(attempt.url() + request.target()));
        HttpResponse<InputStream> response =
            attempt.client().send(head.build(), BodyHandlers.ofInputStream());
        attempt.answered(response.statusCode());
        return response;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw OttlaException.noAnswer("interrupted", "Interrupted while waiting for an answer.", e);
      } catch (IOException e) {
        attempt = attempt.failed(e);
        if (attempt == null) {
          throw failure(e, request);
        }
      }
    }
  }

  private Response whole(Request request, HttpResponse<InputStream> response) {
    try (InputStream body = response.body()) {
      return new Response(response.statusCode(), response.headers(), body.readAllBytes());
    } catch (IOException e) {
      throw failure(e, request);
    }
  }

  /** Tells the listener, if there is one. */
  private void tell(Request request, @Nullable HttpResponse<byte[]> response, long nanos) {
    if (listener == null) {
      return;
    }
    try {
      listener.onRequest(
          new RequestListener.Ended(
              request.method(),
              request.path(),
              response == null ? 0 : response.statusCode(),
              Duration.ofNanos(nanos),
              request.body() == null ? 0 : request.body().length,
              response == null ? 0 : response.body().length));
    } catch (Throwable e) {
      LOG.log(System.Logger.Level.WARNING, "a request listener failed", e);
    }
  }

  /** Makes an attempt, and the next one if nothing could be sent. */
  private CompletableFuture<HttpResponse<byte[]>> exchange(
      Request request, Failover.Attempt attempt) {
    BodyPublisher body =
        request.body() == null
            ? BodyPublishers.noBody()
            : new SentOnce(BodyPublishers.ofByteArray(request.body()));
    HttpRequest.Builder head = head(request, body).timeout(request.timeout());
    CompletableFuture<HttpResponse<byte[]>> sent;
    try {
      head.uri(reachable(attempt.url() + request.target()));
      sent = attempt.client().sendAsync(head.build(), BodyHandlers.ofByteArray());
    } catch (ConnectException e) {
      sent = CompletableFuture.failedFuture(e);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (urls.size() == 1) {
      return sent;
    }
    return sent.thenApply(
            response -> {
              attempt.answered(response.statusCode());
              return response;
            })
        .exceptionallyCompose(
            failure -> {
              Failover.Attempt next = attempt.failed(cause(failure));
              return next == null
                  ? CompletableFuture.failedFuture(failure)
                  : exchange(request, next);
            });
  }

  private HttpRequest.Builder head(Request request, BodyPublisher body) {
    HttpRequest.Builder builder = HttpRequest.newBuilder().method(request.method(), body);
    request.headers().forEach(builder::header);
    if (authorization != null) {
      builder.header("Authorization", authorization);
    }
    return builder;
  }

  /**
   * Waits for an exchange. Cancels the exchange if the time is over or the thread is interrupted.
   */
  public <T> T await(CompletableFuture<T> future, Duration timeout) {
    try {
      return future.get(timeout.toMillis() + 1_000, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      future.cancel(true);
      Thread.currentThread().interrupt();
      throw OttlaException.noAnswer("interrupted", "Interrupted while waiting for an answer.", e);
    } catch (ExecutionException | CancellationException | TimeoutException e) {
      future.cancel(true);
      throw failure(e, null);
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

  private OttlaException failure(Throwable failure, @Nullable Request request) {
    Throwable cause = cause(failure);
    if (cause instanceof OttlaException known) {
      return known;
    }
    if (cause instanceof LinkageError) {
      return OttlaException.of("class_missing", "The class path is not complete: " + cause + ".");
    }
    if (cause instanceof TimeoutException || cause instanceof java.net.http.HttpTimeoutException) {
      return OttlaException.noAnswer(
          "request_timeout", shown() + " gave no answer in time.", cause);
    }
    if (cause instanceof CancellationException || cause instanceof RejectedExecutionException) {
      return OttlaException.of("closed", "The request was given up.");
    }
    Optional<String> untrusted = UntrustedServer.reason(cause);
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

  /** Returns the failure of a future from {@link #sendAsync}. */
  public static OttlaException known(Throwable failure) {
    return cause(failure) instanceof OttlaException known
        ? known
        : OttlaException.of("closed", "The request was given up.");
  }

  /** Returns the failure inside the wrappers of Java's futures. */
  private static Throwable cause(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Describes a failure in words, since Java names a refused connection only by its class. */
  private static String reason(Throwable cause) {
    if (UntrustedServer.cause(cause, UnresolvedAddressException.class).isPresent()) {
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
    List<HttpClient> clients = failover.clients();
    if (clients.get(0) instanceof AutoCloseable) {
      Thread closing = new Thread(() -> clients.forEach(Transport::close), "ottla-http-close");
      closing.setDaemon(true);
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
