package io.ottla.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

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
 * Finds out who uses one connection. A client names a mechanism, and then sends its messages. It
 * may do so again later, with newer credentials. One owner, the thread of the connection.
 */
public final class SaslSession {
  private final AuthenticatorChain entrance;
  private final InetAddress client;
  private @Nullable Mechanism mechanism;
  private @Nullable Principal caller;

  /** Begins with a client of whom nothing is known. */
  public SaslSession(AuthenticatorChain entrance, InetAddress client) {
    this.entrance = entrance;
    this.client = client;
  }

  /** The mechanisms that clients may use here. */
  private List<String> mechanisms() {
    Stream<String> tokens = Stream.of(TokenMechanisms.PLAIN, TokenMechanisms.BEARER);
    return entrance.isOpen()
        ? tokens.toList()
        : Stream.concat(
                tokens, Arrays.stream(ScramMechanism.values()).map(ScramMechanism::mechanismName))
            .toList();
  }

  /** Answers which mechanism is used. */
  public SaslHandshakeResponseData handshake(SaslHandshakeRequestData asked) {
    var answer = new SaslHandshakeResponseData().setMechanisms(mechanisms());
    if (!mechanisms().contains(asked.mechanism())) {
      return answer.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism =
        switch (asked.mechanism()) {
          case TokenMechanisms.PLAIN -> TokenMechanisms.plain(entrance);
          case TokenMechanisms.BEARER -> TokenMechanisms.bearer(entrance);
          default -> new ScramToken(entrance, ScramMechanism.find(asked.mechanism()).orElseThrow());
        };
    return answer;
  }

  /** Returns whether the client is in the middle of showing who it is. */
  public boolean isUnderWay() {
    return mechanism != null;
  }

  /** The caller who has been known last; empty if there is none. */
  public Optional<Principal> caller() {
    return Optional.ofNullable(caller);
  }

  /**
   * Answers a message of the mechanism. The answer to wrong credentials is delayed if the address
   * has sent many of them. The connection is closed behind an answer with an error.
   */
  public SaslAuthenticateResponseData authenticate(SaslAuthenticateRequestData message)
      throws InterruptedException {
    if (mechanism == null) {
      return new SaslAuthenticateResponseData()
          .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
          .setErrorMessage("The client has not said how it will show who it is.");
    }
    return switch (mechanism.take(message.authBytes())) {
      case SaslStep.Next(byte[] answer) -> new SaslAuthenticateResponseData().setAuthBytes(answer);
      case SaslStep.Known(Principal known, byte[] answer) -> {
        mechanism = null;
        caller = known;
        yield new SaslAuthenticateResponseData().setAuthBytes(answer);
      }
      case SaslStep.Refused(String reason) -> {
        mechanism = null;
        Thread.sleep(entrance.failedAttempts().recordFailure(client));
        yield new SaslAuthenticateResponseData()
            .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
            .setErrorMessage(reason);
      }
    };
  }

  /** The mechanisms by which clients send a token: one of this server, or of its provider. */
  private static final class TokenMechanisms {
    static final String PLAIN = "PLAIN";
    static final String BEARER = "OAUTHBEARER";

    private static final byte[] NOTHING = {};

    /** The name for whom to act, which does not count; the user's name; and the password. */
    private static final Pattern PLAIN_FORM = Pattern.compile("[^\0]*\0([^\0]*)\0([^\0]+)");

    /** The beginning of the field with the token, among fields that end with a byte of value 1. */
    private static final String BEARER_FIELD = "auth=bearer ";

    private TokenMechanisms() {}

    /** Returns the mechanism with a password, which is the token (RFC 4616). */
    static Mechanism plain(AuthenticatorChain entrance) {
      return message -> {
        Matcher parts = PLAIN_FORM.matcher(new String(message, UTF_8));
        return parts.matches()
            ? known(entrance, parts.group(2))
            : new SaslStep.Refused("The client has sent no password: it has to be a token.");
      };
    }

    /** Returns the mechanism with a bearer token (RFC 7628). */
    static Mechanism bearer(AuthenticatorChain entrance) {
      return message -> {
        for (String field : new String(message, UTF_8).split("\1", -1)) {
          if (field.regionMatches(true, 0, BEARER_FIELD, 0, BEARER_FIELD.length())) {
            return known(entrance, field.substring(BEARER_FIELD.length()).strip());
          }
        }
        return new SaslStep.Refused("The client has sent no bearer token.");
      };
    }

    private static SaslStep known(AuthenticatorChain entrance, String token) {
      return entrance
          .authenticate(token)
          .<SaslStep>map(caller -> new SaslStep.Known(caller, NOTHING))
          .orElseGet(() -> new SaslStep.Refused("The token is unknown, revoked or expired."));
    }
  }

  /**
   * The mechanism by which a client proves that it knows a token, and does not send it. The user's
   * name is the name of the token. A wrong name gets the same answers as a wrong password, so that
   * names cannot be tried out.
   */
  private static final class ScramToken implements Mechanism {
    private final AuthenticatorChain entrance;
    private final ScramMechanism mechanism;
    private @Nullable OpenExchange begun;

    private record OpenExchange(ScramExchange exchange, Optional<Principal> caller) {}

    ScramToken(AuthenticatorChain entrance, ScramMechanism mechanism) {
      this.entrance = entrance;
      this.mechanism = mechanism;
    }

    @Override
    public SaslStep take(byte[] message) {
      String text = new String(message, UTF_8);
      return begun == null ? begin(text) : finish(begun, text);
    }

    private SaslStep begin(String message) {
      Optional<String> name = ScramExchange.parseUsername(message);
      if (name.isEmpty()) {
        return new SaslStep.Refused("The client's first message is not one of SCRAM.");
      }
      Optional<ScramUser> claimed = entrance.findScramUser(name.get(), mechanism);
      ScramVerifier verifier =
          claimed.flatMap(ScramUser::verifier).orElse(ScramVerifier.decoy(mechanism, name.get()));
      begun =
          new OpenExchange(
              ScramExchange.begin(message, verifier), claimed.map(ScramUser::principal));
      return new SaslStep.Next(begun.exchange().serverFirstMessage().getBytes(UTF_8));
    }

    private static SaslStep finish(OpenExchange begun, String message) {
      Optional<String> answer = begun.exchange().finish(message);
      return answer.isPresent() && begun.caller().isPresent()
          ? new SaslStep.Known(begun.caller().get(), answer.get().getBytes(UTF_8))
          : new SaslStep.Refused("The password is not a valid token with this user name.");
    }
  }
}
