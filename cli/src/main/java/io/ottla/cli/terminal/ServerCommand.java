package io.ottla.cli.terminal;

import io.ottla.client.ServerAddress;
import io.ottla.client.admin.Plan;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import io.ottla.platform.text.ByteOrderMark;
import io.ottla.platform.text.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Base class of commands that connect to a server. Provides the connection options and {@code
 * --json}.
 */
public abstract class ServerCommand extends ConsoleCommand {
  private static final String DEFAULT_URL = "http://127.0.0.1:8080";

  /** Lists the connection options last in the help. The default order of an option is -1. */
  private static final int CONNECTION_ORDER = 1;

  @Option(
      names = "--url",
      order = CONNECTION_ORDER,
      paramLabel = "URL",
      description = {
        "Server URL. Separate the URLs of multiple nodes with commas.",
        "Default: OTTLA_URL, or " + DEFAULT_URL + ".",
        "To authenticate, set OTTLA_TOKEN, or put NAME:PASSWORD@ before the host in OTTLA_URL."
      })
  private @Nullable String url;

  @Option(
      names = "--access-token-file",
      order = CONNECTION_ORDER,
      paramLabel = "FILE",
      description = {
        "File with the token. It is read again whenever the server rejects the token.",
        "Default: OTTLA_ACCESS_TOKEN_FILE."
      })
  private @Nullable Path tokenFile;

  @Option(
      names = "--cacert",
      order = CONNECTION_ORDER,
      paramLabel = "FILE",
      description = {
        "CA certificates (PEM) to trust in addition to the default ones.",
        "Default: OTTLA_CACERT."
      })
  private @Nullable Path caCertificates;

  @Option(
      names = "--cert",
      order = CONNECTION_ORDER,
      paramLabel = "FILE",
      description = {
        "Client certificate (PEM) to authenticate with instead of a token.",
        "Default: OTTLA_CERT."
      })
  private @Nullable Path clientCertificate;

  @Option(
      names = "--cert-key",
      order = CONNECTION_ORDER,
      paramLabel = "FILE",
      description = {
        "Private key (PEM) of the client certificate, if it is in a separate file.",
        "Default: OTTLA_CERT_KEY."
      })
  private @Nullable Path clientKey;

  @Option(names = "--json", description = "Print JSON, with the fields of the HTTP API.")
  private boolean json;

  private @Nullable Transport transport;

  /** Returns the command's connection to the server. Whoever first asks for it must close it. */
  protected final Transport transport() {
    if (transport == null) {
      transport = new Transport(server());
    }
    return transport;
  }

  /** Applies {@link #review} to the next request that a client sends through {@link #transport}. */
  protected final void reviewNextRequest(PlanReview review) {
    transport().reviewNext(request -> review(request, review));
  }

  /**
   * Shows the server's plan of a request, obtains consent, and limits the request to that plan.
   * With {@code --yes}, the request stays as it is.
   *
   * @throws CommandFailure if consent or {@code --force} is missing, or to end a dry run
   */
  protected final void review(Request request, PlanReview review) {
    PlanOptions options = review.options();
    if (options.isConfirmed() && !options.isDryRun()) {
      return;
    }
    Plan plan = planOf(request);
    String title = PlanReview.titleOf(plan);
    if (options.isDryRun()) {
      print(
          "{\"plan\":" + plan.json() + "}",
          () -> plan.consequences().forEach(each -> console().printLine(each.message())));
      console().flush();
      throw CommandFailure.endOfDryRun(
          "would " + title + (plan.needsForce() ? ", which requires --force" : ""));
    }
    boolean needsConsent = review.needsConsent(plan, console().isInteractive());
    if (needsConsent) {
      printConsequences(plan);
    }
    if (plan.needsForce() && !review.isForced()) {
      throw CommandFailure.failed(
          "nothing was changed; to " + title + ", add --force (data_loss_not_allowed)");
    }
    confirm(options, () -> needsConsent ? title + "?" : null);
    request.query("confirm", plan.confirmation());
  }

  /** Prints the consequences of the next request, which is a dry run with a result of its own. */
  protected final void showNextPlan() {
    transport().reviewNext(request -> printConsequences(planOf(request)));
  }

  private Plan planOf(Request request) {
    return Plan.in(transport().call(request.asDryRun(), Fields::of).members());
  }

  /**
   * Reviews the next request on a terminal. A script needs no consent for it, since nothing is
   * lost.
   */
  protected final void reviewResend(PlanOptions options) {
    if (options.isDryRun()) {
      showNextPlan();
    } else if (console().isInteractive()) {
      reviewNextRequest(new PlanReview(options, PlanReview.When.IF_AFFECTED, false));
    }
  }

  /** Prints the messages of a plan to standard error. */
  protected final void printConsequences(Plan plan) {
    plan.consequences().forEach(each -> console().printMessage(each.message()));
  }

  /** Returns the server address and credentials. Options override environment variables. */
  protected final ServerAddress server() {
    if (url != null && url.contains("@")) {
      throw CommandFailure.usage(
          "--url must not contain a password, which other users could see; set OTTLA_URL instead");
    }
    String effectiveUrl = url != null ? url : console().env("OTTLA_URL");
    try {
      return withToken(ServerAddress.of(effectiveUrl == null ? DEFAULT_URL : effectiveUrl))
          .withProduct("ottla-cli")
          .withCertificates(resolvePath(caCertificates, "OTTLA_CACERT"))
          .withClientCertificate(
              resolvePath(clientCertificate, "OTTLA_CERT"),
              resolvePath(clientKey, "OTTLA_CERT_KEY"));
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(e.getMessage());
    }
  }

  private ServerAddress withToken(ServerAddress address) {
    Path file = resolvePath(tokenFile, "OTTLA_ACCESS_TOKEN_FILE");
    String token = console().env("OTTLA_TOKEN");
    if (file == null) {
      return address.withToken(token);
    }
    if (tokenFile == null && token != null) {
      throw CommandFailure.usage("OTTLA_TOKEN and OTTLA_ACCESS_TOKEN_FILE are mutually exclusive");
    }
    return address.withTokenSupplier(() -> readToken(file));
  }

  private static String readToken(Path file) {
    try {
      return ByteOrderMark.strip(Files.readString(file)).strip();
    } catch (NoSuchFileException e) {
      throw new UncheckedIOException("file not found: " + file, e);
    } catch (CharacterCodingException e) {
      throw new UncheckedIOException(file + " is not UTF-8: convert it if it is UTF-16", e);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file + ": " + e, e);
    }
  }

  /**
   * Returns the option's path, falling back to the environment variable; null if neither is set.
   */
  private @Nullable Path resolvePath(@Nullable Path option, String variable) {
    String envValue = console().env(variable);
    return option != null || envValue == null ? option : Path.of(envValue);
  }

  /**
   * Returns a command line for the user to paste into a POSIX shell. It repeats this command's
   * program and connection options, so that it reaches the same server.
   *
   * @param arguments the command and its arguments, already quoted. They may begin with {@code
   *     ottla}, as those that the server suggests do
   */
  protected final String commandLine(String arguments) {
    return Shell.quote(System.getProperty("ottla.program", "ottla"))
        + option("--url", url)
        + option("--access-token-file", tokenFile)
        + option("--cacert", caCertificates)
        + option("--cert", clientCertificate)
        + option("--cert-key", clientKey)
        + " "
        + arguments.replaceFirst("^ottla ", "");
  }

  private static String option(String name, @Nullable Object value) {
    return value == null ? "" : " " + name + "=" + Shell.quote(value.toString());
  }

  /** Returns whether {@code --json} is set. */
  protected final boolean json() {
    return json;
  }

  /** Prints the JSON document with {@code --json}, and otherwise runs the action. */
  protected final void print(String document, Runnable printText) {
    if (json) {
      console().printLine(document);
    } else {
      printText.run();
    }
  }

  /** Prints the JSON document with {@code --json}, and otherwise the table. */
  protected final void print(String document, Table table) {
    print(document, () -> table.print(console()));
  }

  /** Prints a message to standard error, and with {@code --json} also the JSON document. */
  protected final void report(String message, String document) {
    console().printMessage(message);
    if (json) {
      console().printLine(document);
    }
  }

  /** Prints a message to standard error, and with {@code --json} also an empty object. */
  protected final void report(String message) {
    report(message, "{}");
  }

  /** Returns a JSON object with a single field, whose value is the array of the given items. */
  protected static <T> String jsonList(String name, List<T> items, Function<T, String> toJson) {
    return new JsonObject().putArray(name, items, toJson).toString();
  }
}
