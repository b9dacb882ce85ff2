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

/** The {@code ./ottla webhook listen} command: a local endpoint for testing webhooks. */
@Command(
    name = "listen",
    mixinStandardHelpOptions = true,
    description =
        "Runs a local webhook endpoint that verifies signatures and prints request bodies.")
public final class WebhookListen implements Callable<Integer> {
  private static final int MAX_BODY_BYTES = 16 << 20;

  private final Console console;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Loopback port to listen on. Default: 9000.")
  private int port = 9000;

  @Option(
      names = "--secret",
      paramLabel = "SECRET",
      description = "Signing secret of the webhook. Without it, signatures are not verified.")
  private @Nullable String secret;

  /** Creates the command, bound to the given console. */
  public WebhookListen(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      Webhook verifier = secret == null ? null : new Webhook(secret);
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
      HttpServer server = HttpServer.create(address, 0, "/", request -> receive(request, verifier));
      server.start();
      console.printMessage("listening at http://127.0.0.1:" + server.getAddress().getPort());
    } catch (EmptyWebhookSecretException | IllegalArgumentException e) {
      throw CommandFailure.usage(
          "--secret must be whsec_ followed by base64, and --port must be from 0 to 65535");
    } catch (IOException e) {
      throw CommandFailure.failed("cannot listen on port " + port + ": " + e.getMessage());
    }
    Thread.currentThread().join();
    return ExitCode.OK;
  }

  private void receive(HttpExchange request, @Nullable Webhook verifier) throws IOException {
    try (request) {
      String body = new String(request.getRequestBody().readNBytes(MAX_BODY_BYTES), UTF_8);
      try {
        if (verifier != null) {
          verifier.verify(body, request.getRequestHeaders());
        }
        console.printLine(body);
        console.flush();
        request.sendResponseHeaders(204, -1);
      } catch (WebhookVerificationException e) {
        console.printMessage("rejected a request: " + e.getMessage());
        request.sendResponseHeaders(401, -1);
      }
    }
  }
}
