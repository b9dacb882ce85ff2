package io.ottla.cli.token;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.NewToken;
import io.ottla.client.admin.TokenDescription;
import io.ottla.client.admin.TokenLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code ./ottla token}, one class for each verb. */
public final class TokenCommands {
  private TokenCommands() {}

  /** Returns the commands, which read from and write to that console. */
  public static List<Object> on(Console console) {
    return List.of(new TokenCreate(console), new TokenList(console), new TokenRevoke(console));
  }

  @Command(
      name = "create",
      description = "Makes a token and prints it. It is shown this one time: keep it.")
  static final class TokenCreate extends TokenVerb {
    private static final Pattern LIFETIME = Pattern.compile("([0-9]{1,9})([smhd])");

    @Parameters(paramLabel = "NAME", description = "Who or what uses the token.")
    private String name;

    @Option(
        names = "--role",
        paramLabel = "ROLE",
        description = "admin: everything; operator: everything but tokens.")
    private @Nullable String role;

    @Option(
        names = "--grant",
        paramLabel = "GRANT",
        description = {
          "What the token may do, as ACTION:[CLUSTER/]TOPIC[@GROUP]; may be repeated.",
          "Actions: produce, consume, describe. A name may end with *, such as consume:orders-*."
        })
    private List<String> grants = List.of();

    @Option(
        names = "--requests-per-second",
        paramLabel = "N",
        description = "How many requests its users may make together. Default: any number.")
    private @Nullable Long requests;

    @Option(
        names = "--received-bytes-per-second",
        paramLabel = "N",
        description = "How much they may send, at least 1024. Default: any amount.")
    private @Nullable Long receivedBytes;

    @Option(
        names = "--sent-bytes-per-second",
        paramLabel = "N",
        description = "How much they may read, at least 1024. Default: any amount.")
    private @Nullable Long sentBytes;

    @Option(
        names = "--requests-at-once",
        paramLabel = "N",
        description =
            "How many requests they may have open, streams included. Default: any number.")
    private @Nullable Long requestsAtOnce;

    @Option(
        names = "--lifetime",
        paramLabel = "TIME",
        description = "When it expires, such as 12h or 90d. Default: never.")
    private @Nullable String lifetime;

    TokenCreate(Console console) {
      super(console);
    }

    @Override
    int run(KnownTokens tokens) throws IOException {
      if (role == null && grants.isEmpty()) {
        throw CommandFailure.usage("a token needs --role or --grant: it could do nothing");
      }
      TokenDescription made =
          tokens.create(
              new NewToken(
                  name,
                  role,
                  grants,
                  new TokenLimits(requests, receivedBytes, sentBytes, requestsAtOnce),
                  duration()));
      console().line(json() ? made.json() : String.valueOf(made.token()));
      return ExitCode.OK;
    }

    private @Nullable Duration duration() {
      if (lifetime == null) {
        return null;
      }
      Matcher parts = LIFETIME.matcher(lifetime);
      if (!parts.matches()) {
        throw CommandFailure.usage(
            "--lifetime is a number with s, m, h or d, such as 90d, not " + lifetime);
      }
      long count = Long.parseLong(parts.group(1));
      return switch (parts.group(2)) {
        case "s" -> Duration.ofSeconds(count);
        case "m" -> Duration.ofMinutes(count);
        case "h" -> Duration.ofHours(count);
        default -> Duration.ofDays(count);
      };
    }
  }

  @Command(name = "list", description = "Lists the tokens and what they may do, without secrets.")
  static final class TokenList extends TokenVerb {
    TokenList(Console console) {
      super(console);
    }

    @Override
    int run(KnownTokens tokens) throws IOException {
      List<TokenDescription> all = tokens.list();
      if (json()) {
        console().line(AdminCommand.document("tokens", all, TokenDescription::json));
        return ExitCode.OK;
      }
      Table table = new Table("NAME", "ID", "ROLE", "GRANTS", "CREATED", "EXPIRES");
      for (TokenDescription token : all) {
        String grants = token.grants().isEmpty() ? null : String.join(" ", token.grants());
        table.row(
            token.name(), token.id(), token.role(), grants, token.createdAt(), token.expiresAt());
      }
      table.print(console());
      return ExitCode.OK;
    }
  }

  @Command(
      name = "revoke",
      description = "Revokes a token. Its connections end within a second, streams included.")
  static final class TokenRevoke extends TokenVerb {
    @Parameters(paramLabel = "NAME", description = "The token's name or id.")
    private String name;

    TokenRevoke(Console console) {
      super(console);
    }

    @Override
    int run(KnownTokens tokens) throws IOException {
      tokens.revoke(name);
      console().say("revoked the token " + name);
      if (json()) {
        console().line("{}");
      }
      return ExitCode.OK;
    }
  }
}
