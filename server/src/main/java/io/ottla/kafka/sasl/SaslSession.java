package io.ottla.kafka.sasl;

import io.ottla.access.caller.Entrance;
import io.ottla.access.caller.Principal;
import io.ottla.access.scram.ScramMechanism;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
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
  private final Entrance entrance;
  private final InetAddress client;
  private @Nullable Mechanism mechanism;
  private @Nullable Principal caller;

  /** Begins with a client of whom nothing is known. */
  public SaslSession(Entrance entrance, InetAddress client) {
    this.entrance = entrance;
    this.client = client;
  }

  /** The mechanisms that clients may use here. */
  private List<String> mechanisms() {
    Stream<String> tokens = Stream.of(TokenMechanisms.PLAIN, TokenMechanisms.BEARER);
    return entrance.isOpen()
        ? tokens.toList()
        : Stream.concat(tokens, Arrays.stream(ScramMechanism.values()).map(ScramMechanism::text))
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
        Thread.sleep(entrance.attempts().pauseAfterFailure(client));
        yield new SaslAuthenticateResponseData()
            .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
            .setErrorMessage(reason);
      }
    };
  }
}
