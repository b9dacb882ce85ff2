package io.ottla.cli.token;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.NewToken;
import io.ottla.client.admin.TokenDescription;
import io.ottla.client.admin.TokenLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla token}. */
@Command(
    name = "token",
    description = "Creates, lists and revokes tokens.",
    mixinStandardHelpOptions = true,
    subcommands = {
      TokenCommands.TokenCreate.class,
      TokenCommands.TokenList.class,
      TokenCommands.TokenRevoke.class
    })
public final class TokenCommands {
  private TokenCommands() {}

  @Command(
      name = "create",
      description = {
        "Creates a token and prints it. Save it: it cannot be shown again.",
        "Stability: stable."
      })
  static final class TokenCreate extends TokenSubcommand {

    @Parameters(
        paramLabel = "NAME",
        description = "Name of the user or application that will use the token.")
    private String name;

    @Option(
        names = "--role",
        paramLabel = "ROLE",
        description = "Role: admin (full access) or operator (everything except token management).")
    private @Nullable String role;

    @Option(
        names = "--grant",
        paramLabel = "GRANT",
        description = {
          "Permission, as ACTION:[CLUSTER/]TOPIC[@GROUP]; may be repeated.",
          "Actions: produce, consume, describe, read, webhook.",
          "A name may end with *, such as consume:orders-*.",
          "Without @, a grant reaches only the token's own groups, queues and transactional ids."
              + " @* reaches all.",
          "read:TOPIC?FILTER allows only the events that match a filter named in the server's"
              + " configuration.",
          "register:SUBJECT adds schema versions.",
          "erase:TOPIC erases the events of keys.",
          "webhook:TOPIC@NAME manages webhooks, if consume is granted too."
        })
    private List<String> grants = List.of();

    @Option(
        names = "--requests-per-second",
        paramLabel = "N",
        description = "Request rate limit across all users of the token. Default: unlimited.")
    private @Nullable Long requests;

    @Option(
        names = "--received-per-second",
        paramLabel = "SIZE",
        converter = QuantityConverter.Bytes.class,
        description =
            "Limit on the bytes that the server receives, at least 1KiB. Default: unlimited.")
    private @Nullable Long receivedBytes;

    @Option(
        names = "--sent-per-second",
        paramLabel = "SIZE",
        converter = QuantityConverter.Bytes.class,
        description =
            "Limit on the bytes that the server sends, at least 1KiB. Default: unlimited.")
    private @Nullable Long sentBytes;

    @Option(
        names = "--concurrent-requests",
        paramLabel = "N",
        description =
            "Maximum number of concurrent requests, including streams. Default: unlimited.")
    private @Nullable Long concurrentRequests;

    @Option(
        names = "--lifetime",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description = "Time until the token expires, such as 12h or 90d. Default: no expiry.")
    private @Nullable Long lifetimeMs;

    @Override
    void run(TokenAdmin tokenAdmin) throws IOException {
      if (role == null && grants.isEmpty()) {
        throw CommandFailure.usage("a token requires --role or --grant");
      }
      TokenDescription created =
          tokenAdmin.create(
              new NewToken(
                  name,
                  role,
                  grants,
                  new TokenLimits(requests, receivedBytes, sentBytes, concurrentRequests),
                  lifetimeMs == null ? null : Duration.ofMillis(lifetimeMs)));
      console().printLine(json() ? created.json() : String.valueOf(created.token()));
    }
  }

  @Command(
      name = "list",
      description = {
        "Lists the tokens and their permissions, without secrets.",
        "Stability: stable."
      })
  static final class TokenList extends TokenSubcommand {
    @Override
    void run(TokenAdmin tokenAdmin) throws IOException {
      List<TokenDescription> descriptions = tokenAdmin.list();
      Table table = new Table("NAME", "ID", "ROLE", "GRANTS", "CREATED", "EXPIRES");
      for (TokenDescription token : descriptions) {
        String grants = token.grants().isEmpty() ? null : String.join(" ", token.grants());
        table.addRow(
            token.name(), token.id(), token.role(), grants, token.createdAt(), token.expiresAt());
      }
      print(jsonList("tokens", descriptions, TokenDescription::json), table);
    }
  }

  @Command(
      name = "revoke",
      description = {
        "Revokes a token. Its connections and streams are closed within a second.",
        "Stability: stable."
      })
  static final class TokenRevoke extends TokenSubcommand {
    @Parameters(paramLabel = "NAME", description = "Token name or id.")
    private String name;

    @Mixin private PlanOptions planOptions;
    @Mixin private ForceOption force;

    @Override
    void run(TokenAdmin tokenAdmin) throws IOException {
      if (tokenAdmin instanceof ServerTokenAdmin) {
        reviewNextRequest(PlanReview.always(planOptions, force));
      } else if (planOptions.isDryRun()) {
        throw CommandFailure.usage("--dry-run needs a server, and not --token-file");
      } else {
        confirm(planOptions, () -> "revoke token " + name + "?");
      }
      tokenAdmin.revoke(name, force.isForced());
      report("revoked token " + name);
    }
  }
}
