package io.ottla.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.Authenticator.ScramUser;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.scram.ScramExchange;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The SASL state of one connection. The client selects a mechanism and then exchanges its messages.
 * It may re-authenticate later with new credentials. Not thread-safe; used by the connection's
 * reader thread.
 */
public final class SaslSession {
  /** Exceeds every valid token. A mechanism parses a message without reserving memory. */
  private static final int MAX_SASL_BYTES = 64 * 1024;

  private final AuthenticatorChain authenticators;
  private final InetAddress clientAddress;
  private @Nullable Mechanism mechanism;
  private @Nullable Principal principal;

  /** Creates an unauthenticated session. */
  public SaslSession(AuthenticatorChain authenticators, InetAddress clientAddress) {
    this.authenticators = authenticators;
    this.clientAddress = clientAddress;
  }

  /** Returns the names of the enabled mechanisms. */
  private List<String> mechanisms() {
    Stream<String> tokenMechanisms = Stream.of(TokenMechanisms.PLAIN, TokenMechanisms.BEARER);
    return authenticators.isOpen()
        ? tokenMechanisms.toList()
        : Stream.concat(
                tokenMechanisms,
                Arrays.stream(ScramMechanism.values()).map(ScramMechanism::mechanismName))
            .toList();
  }

  /**
   * Handles SaslHandshake by starting an exchange with the requested mechanism, if it is enabled.
   */
  public SaslHandshakeResponseData handshake(SaslHandshakeRequestData request) {
    var response = new SaslHandshakeResponseData().setMechanisms(mechanisms());
    if (!mechanisms().contains(request.mechanism())) {
      return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism =
        switch (request.mechanism()) {
          case TokenMechanisms.PLAIN -> TokenMechanisms.plain(authenticators);
          case TokenMechanisms.BEARER -> TokenMechanisms.bearer(authenticators);
          default ->
              new ScramTokenMechanism(
                  authenticators, ScramMechanism.find(request.mechanism()).orElseThrow());
        };
    return response;
  }

  /** Returns whether a SASL exchange has started but not yet finished. */
  public boolean isInProgress() {
    return mechanism != null;
  }

  /** Returns the most recently authenticated principal, if any. */
  public Optional<Principal> principal() {
    return Optional.ofNullable(principal);
  }

  /**
   * Handles SaslAuthenticate. If the credentials are invalid and the client's address has many
   * failed attempts, blocks to delay the response. The connection must be closed after an error
   * response.
   *
   * @throws ServiceException if the credentials cannot be checked now. The connection must be
   *     closed without a response, because clients do not retry after any SASL error
   */
  public SaslAuthenticateResponseData authenticate(SaslAuthenticateRequestData request)
      throws InterruptedException {
    if (mechanism == null) {
      return new SaslAuthenticateResponseData()
          .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
          .setErrorMessage("SaslHandshake must be sent before SaslAuthenticate.");
    }
    SaslStep step =
        request.authBytes().length > MAX_SASL_BYTES
            ? new SaslStep.Failed("The SASL message exceeds " + MAX_SASL_BYTES + " bytes.")
            : mechanism.evaluate(request.authBytes());
    return switch (step) {
      case SaslStep.Challenge(byte[] response) ->
          new SaslAuthenticateResponseData().setAuthBytes(response);
      case SaslStep.Authenticated(Principal authenticated, byte[] response) -> {
        mechanism = null;
        principal = authenticated;
        yield new SaslAuthenticateResponseData().setAuthBytes(response);
      }
      case SaslStep.Failed(String reason) -> {
        mechanism = null;
        Thread.sleep(authenticators.failedAttempts().recordFailure(clientAddress));
        yield new SaslAuthenticateResponseData()
            .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
            .setErrorMessage(reason);
      }
    };
  }

  /**
   * The mechanisms in which the client sends a token, issued by this server or its identity
   * provider.
   */
  private static final class TokenMechanisms {
    static final String PLAIN = "PLAIN";
    static final String BEARER = "OAUTHBEARER";

    private static final byte[] EMPTY_RESPONSE = {};

    /** The authorization identity (ignored), user name and password, separated by NUL. */
    private static final Pattern PLAIN_FORMAT = Pattern.compile("[^\0]*\0([^\0]*)\0([^\0]+)");

    /** Prefix of the field that holds the token. Fields are terminated by 0x01. */
    private static final String BEARER_PREFIX = "auth=bearer ";

    private TokenMechanisms() {}

    /** Returns the PLAIN mechanism (RFC 4616), with the token as the password. */
    static Mechanism plain(AuthenticatorChain authenticators) {
      return message -> {
        Matcher matcher = PLAIN_FORMAT.matcher(new String(message, UTF_8));
        return matcher.matches()
            ? authenticateToken(authenticators, matcher.group(2))
            : new SaslStep.Failed("No password was provided. Use a token as the password.");
      };
    }

    /** Returns the OAUTHBEARER mechanism (RFC 7628). */
    static Mechanism bearer(AuthenticatorChain authenticators) {
      return message -> {
        for (String field : new String(message, UTF_8).split("\1", -1)) {
          if (field.regionMatches(true, 0, BEARER_PREFIX, 0, BEARER_PREFIX.length())) {
            return authenticateToken(
                authenticators, field.substring(BEARER_PREFIX.length()).strip());
          }
        }
        return new SaslStep.Failed("No bearer token was provided.");
      };
    }

    private static SaslStep authenticateToken(AuthenticatorChain authenticators, String token) {
      try {
        return new SaslStep.Authenticated(authenticators.authenticate(token), EMPTY_RESPONSE);
      } catch (ServiceException e) {
        if (e.error().code().retriable()) {
          throw e;
        }
        return new SaslStep.Failed(e.error().detail());
      }
    }
  }

  /**
   * SCRAM (RFC 5802), in which the client proves possession of a token without sending it. The user
   * name is the token's name. An unknown name gets the same responses as a wrong password, which
   * prevents name enumeration.
   */
  private static final class ScramTokenMechanism implements Mechanism {
    /** An unfinished exchange retains several copies of the client's first message. */
    private static final int MAX_MESSAGE_BYTES = 1024;

    private final AuthenticatorChain authenticators;
    private final ScramMechanism mechanism;
    private @Nullable PendingExchange pending;

    private record PendingExchange(ScramExchange exchange, Optional<Principal> principal) {}

    ScramTokenMechanism(AuthenticatorChain authenticators, ScramMechanism mechanism) {
      this.authenticators = authenticators;
      this.mechanism = mechanism;
    }

    @Override
    public SaslStep evaluate(byte[] message) {
      if (pending == null && message.length > MAX_MESSAGE_BYTES) {
        return new SaslStep.Failed(
            "The SCRAM client-first message exceeds " + MAX_MESSAGE_BYTES + " bytes.");
      }
      String text = new String(message, UTF_8);
      return pending == null ? handleClientFirst(text) : handleClientFinal(pending, text);
    }

    private SaslStep handleClientFirst(String message) {
      Optional<String> username = ScramExchange.parseUsername(message);
      if (username.isEmpty()) {
        return new SaslStep.Failed("The SCRAM client-first message is malformed.");
      }
      Optional<ScramUser> user = authenticators.findScramUser(username.get(), mechanism);
      ScramVerifier verifier =
          user.flatMap(ScramUser::verifier).orElse(ScramVerifier.decoy(mechanism, username.get()));
      pending =
          new PendingExchange(
              ScramExchange.begin(message, verifier), user.map(ScramUser::principal));
      return new SaslStep.Challenge(pending.exchange().serverFirstMessage().getBytes(UTF_8));
    }

    private static SaslStep handleClientFinal(PendingExchange pending, String message) {
      Optional<String> response = pending.exchange().finish(message);
      return response.isPresent() && pending.principal().isPresent()
          ? new SaslStep.Authenticated(pending.principal().get(), response.get().getBytes(UTF_8))
          : new SaslStep.Failed(
              "Invalid user name or password. Use a token's name as the user name and the"
                  + " token as the password.");
    }
  }
}
