package io.ottla.cli.queue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code ./ottla webhook listen} command: a local endpoint for testing webhooks. */
@Command(
    name = "listen",
    description = {
      "Runs a local webhook endpoint that verifies signatures and prints request bodies.",
      "Stability: experimental."
    })
final class WebhookListen extends ConsoleCommand {
  private static final int MAX_BODY_BYTES = 16 << 20;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Loopback port to listen on. Default: 9000.")
  private int port = 9000;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description =
          "File with the webhook's signing secret, or - for standard input. Without it, signatures"
              + " are not verified.")
  private @Nullable String secretFile;

  @Override
  public Integer call() throws InterruptedException {
    try {
      WebhookVerifier verifier =
          secretFile == null ? null : new WebhookVerifier(SecretFile.read(secretFile, console()));
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
      HttpServer server = HttpServer.create(address, 0, "/", request -> receive(request, verifier));
      server.start();
      console().printMessage("listening at http://127.0.0.1:" + server.getAddress().getPort());
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(
          "the secret must be whsec_ followed by base64, and --port must be from 0 to 65535");
    } catch (IOException e) {
      throw CommandFailure.failed("cannot listen on port " + port + ": " + e.getMessage());
    }
    Thread.currentThread().join();
    return ExitCode.OK;
  }

  private void receive(HttpExchange request, @Nullable WebhookVerifier verifier)
      throws IOException {
    try (request) {
      byte[] body = request.getRequestBody().readNBytes(MAX_BODY_BYTES);
      try {
        if (verifier != null) {
          verifier.verify(request.getRequestHeaders(), body, Instant.now());
        }
        console().writeEscaped(body);
        console().printLine("");
        console().flush();
        request.sendResponseHeaders(204, -1);
      } catch (GeneralSecurityException e) {
        console().printMessage("rejected a request: " + e.getMessage());
        request.sendResponseHeaders(401, -1);
      }
    }
  }
}
