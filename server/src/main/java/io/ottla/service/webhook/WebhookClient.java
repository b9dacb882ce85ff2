package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Webhook;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.SocketFactory;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Sends one request on a connection of its own, and reads only the head of the answer. Java's HTTP
 * client would look up the host again, after {@link TargetRules} has checked it. Thread-safe.
 *
 * @param timeout the longest time from the first connection attempt to the end of the answer's head
 */
public record WebhookClient(TargetRules rules, Duration timeout, Supplier<SocketFactory> tls) {
  private static final int MAX_HEAD_BYTES = 32 * 1024;
  private static final int CONNECT_MS = 5000;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] ([1-5]\\d\\d)");
  private static final Pattern RETRY_AFTER = Pattern.compile("(?im)^retry-after:(.*)$");

  /**
   * The outcome of one request.
   *
   * @param status 0 if no answer came
   * @param retryAfterMs the wait that the target asks for, up to a day
   */
  public record TargetAnswer(Instant at, int status, String detail, long retryAfterMs) {}

  public WebhookClient(TargetRules rules) {
    this(rules, Duration.ofSeconds(20), SSLSocketFactory::getDefault);
  }

  TargetAnswer post(Webhook webhook, WebhookMessage message) {
    try {
      List<InetAddress> addresses = rules.check(webhook.url());
      URI url = URI.create(webhook.url());
      boolean isTls = url.getScheme().equals("https");
      int port = url.getPort() >= 0 ? url.getPort() : isTls ? 443 : 80;
      var over =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS);
      try {
        Socket plain = connect(addresses, port, over);
        Socket socket = isTls ? secure(plain, url.getHost(), port) : plain;
        socket.getOutputStream().write(message.head(webhook, Instant.now()).getBytes(UTF_8));
        socket.getOutputStream().write(message.body());
        return read(new BufferedInputStream(socket.getInputStream()));
      } catch (IOException e) {
        throw over.isDone() ? new IOException("no answer in " + timeout.toSeconds() + " s", e) : e;
      } finally {
        over.complete(true);
      }
    } catch (IOException e) {
      return new TargetAnswer(
          Instant.now(), 0, ServiceError.abbreviate(String.valueOf(e.getMessage())), 0);
    }
  }

  /**
   * Connects to the first address that answers. All sockets are closed when the request is over.
   */
  private static Socket connect(List<InetAddress> addresses, int port, CompletableFuture<?> over)
      throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    var _ =
        over.thenRun(
            () -> {
              try {
                socket.close();
              } catch (IOException e) {
                // The request has its outcome either way.
              }
            });
    try {
      socket.connect(new InetSocketAddress(addresses.getFirst(), port), CONNECT_MS);
      socket.setTcpNoDelay(true);
      return socket;
    } catch (IOException e) {
      if (addresses.size() == 1 || over.isDone()) {
        throw e;
      }
      return connect(addresses.subList(1, addresses.size()), port, over);
    }
  }

  private Socket secure(Socket plain, String host, int port) throws IOException {
    var socket = (SSLSocket) ((SSLSocketFactory) tls.get()).createSocket(plain, host, port, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    return socket;
  }

  private static TargetAnswer read(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    int next = in.read();
    for (int bytes = 0; next >= 0 && bytes < MAX_HEAD_BYTES; bytes++, next = in.read()) {
      if (next != '\r' && head.append((char) next).indexOf("\n\n", head.length() - 2) >= 0) {
        Matcher line = STATUS.matcher(head);
        if (!line.lookingAt()) {
          break;
        }
        int status = Integer.parseInt(line.group(1));
        if (status >= 200) {
          return new TargetAnswer(Instant.now(), status, "status " + status, retryAfterMs(head));
        }
        head.setLength(0);
      }
    }
    throw new IOException("the target has sent no HTTP answer");
  }

  private static long retryAfterMs(CharSequence head) {
    Matcher header = RETRY_AFTER.matcher(head);
    String text = header.find() ? header.group(1).strip() : "0";
    try {
      Duration wait =
          text.matches("\\d{1,12}")
              ? Duration.ofSeconds(Long.parseLong(text))
              : Duration.between(
                  Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
      return Math.clamp(wait.toMillis(), 0, Duration.ofDays(1).toMillis());
    } catch (DateTimeParseException e) {
      return 0;
    }
  }
}
