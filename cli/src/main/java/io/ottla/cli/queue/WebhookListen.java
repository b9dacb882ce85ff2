package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.EmptyWebhookSecretException;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code ./ottla webhook listen}: a target to try webhooks with. */
@Command(
    name = "listen",
    mixinStandardHelpOptions = true,
    description =
        "Prints the bodies that a webhook sends to this machine, and checks their signatures.")
public final class WebhookListen implements Callable<Integer> {
  private static final int MAX_BODY_BYTES = 16 << 20;

  private final Console console;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "The port on loopback. Default: 9000.")
  private int port = 9000;

  @Option(
      names = "--secret",
      paramLabel = "SECRET",
      description = "The webhook's secret. Without it, nothing is checked.")
  private @Nullable String secret;

  /** A command that writes to that console. */
  public WebhookListen(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      Webhook check = secret == null ? null : new Webhook(secret);
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
      HttpServer server = HttpServer.create(address, 0, "/", request -> receive(request, check));
      server.start();
      console.say("listening at http://127.0.0.1:" + server.getAddress().getPort());
    } catch (EmptyWebhookSecretException | IllegalArgumentException e) {
      throw CommandFailure.usage("--secret is whsec_ and base64, and --port is up to 65535");
    } catch (IOException e) {
      throw CommandFailure.failed("cannot listen on port " + port + ": " + e.getMessage());
    }
    Thread.currentThread().join();
    return ExitCode.OK;
  }

  private void receive(HttpExchange request, @Nullable Webhook check) throws IOException {
    try (request) {
      String body = new String(request.getRequestBody().readNBytes(MAX_BODY_BYTES), UTF_8);
      try {
        if (check != null) {
          check.verify(body, request.getRequestHeaders());
        }
        console.line(body);
        console.flush();
        request.sendResponseHeaders(204, -1);
      } catch (WebhookVerificationException e) {
        console.say("refused a request: " + e.getMessage());
        request.sendResponseHeaders(401, -1);
      }
    }
  }
}
