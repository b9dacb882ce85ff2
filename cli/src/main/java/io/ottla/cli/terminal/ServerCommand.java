package io.ottla.cli.terminal;

import io.ottla.client.ServerAddress;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A command that talks to a server, with the options for the server's address and for JSON. */
@Command(
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    optionListHeading = "%n",
    usageHelpAutoWidth = true)
public abstract class ServerCommand implements Callable<Integer> {
  private static final String DEFAULT_URL = "http://127.0.0.1:8080";

  private final Console console;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description = {
        "Where the server is; https://NAME:PASSWORD@HOST logs in.",
        "With several nodes: their URLs, with commas between.",
        "Default: OTTLA_URL, or " + DEFAULT_URL + "."
      })
  private @Nullable String url;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = {
        "Certificates (PEM) that may vouch for an https server, beside the usual ones.",
        "Default: OTTLA_CACERT."
      })
  private @Nullable Path certificates;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      description = {
        "The token for a server that asks for one; others on this machine may see it here.",
        "Default: OTTLA_TOKEN."
      })
  private @Nullable String token;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = {
        "A certificate (PEM) by which you show who you are, instead of a token.",
        "Default: OTTLA_CERT."
      })
  private @Nullable Path clientCertificate;

  @Option(
      names = "--cert-key",
      paramLabel = "FILE",
      description = {
        "The private key of that certificate (PEM), unless it is in the same file.",
        "Default: OTTLA_CERT_KEY."
      })
  private @Nullable Path clientKey;

  @Option(names = "--json", description = "Print JSON with the server's own fields.")
  private boolean json;

  /** A command that reads from and writes to that console. */
  protected ServerCommand(Console console) {
    this.console = console;
  }

  /** Returns the console for data and messages. */
  protected final Console console() {
    return console;
  }

  /** Returns the server's address, with the credentials for it. */
  protected final ServerAddress server() {
    String wanted = url != null ? url : console.variable("OTTLA_URL");
    String shown = token != null ? token : console.variable("OTTLA_TOKEN");
    return address(wanted == null ? DEFAULT_URL : wanted)
        .withToken(shown)
        .withCertificates(file(certificates, "OTTLA_CACERT"))
        .withClientCertificate(
            file(clientCertificate, "OTTLA_CERT"), file(clientKey, "OTTLA_CERT_KEY"));
  }

  /** Returns the file of an option, or else the one that a variable names. */
  private @Nullable Path file(@Nullable Path option, String variable) {
    String named = console.variable(variable);
    return option != null || named == null ? option : Path.of(named);
  }

  private static ServerAddress address(String url) {
    try {
      return ServerAddress.of(url);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(
          "not the URL of a server, such as "
              + DEFAULT_URL
              + ": "
              + url.replaceAll("//[^/@]*@", "//"));
    }
  }

  /** Returns whether JSON is wanted. */
  protected final boolean json() {
    return json;
  }
}
