package io.ottla.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.access.caller.Authenticator.Claimed;
import io.ottla.access.caller.Entrance;
import io.ottla.access.caller.Principal;
import io.ottla.access.scram.ScramExchange;
import io.ottla.access.scram.ScramMechanism;
import io.ottla.access.scram.ScramVerifier;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The mechanism by which a client proves that it knows a token, and does not send it. The user's
 * name is the name of the token. A wrong name gets the same answers as a wrong password, so that
 * names cannot be tried out.
 */
final class ScramToken implements Mechanism {
  private final Entrance entrance;
  private final ScramMechanism mechanism;
  private @Nullable OpenExchange begun;

  private record OpenExchange(ScramExchange exchange, Optional<Principal> caller) {}

  ScramToken(Entrance entrance, ScramMechanism mechanism) {
    this.entrance = entrance;
    this.mechanism = mechanism;
  }

  @Override
  public SaslStep take(byte[] message) {
    String text = new String(message, UTF_8);
    return begun == null ? begin(text) : finish(begun, text);
  }

  private SaslStep begin(String message) {
    Optional<String> name = ScramExchange.name(message);
    if (name.isEmpty()) {
      return new SaslStep.Refused("The client's first message is not one of SCRAM.");
    }
    Optional<Claimed> claimed = entrance.claimed(name.get(), mechanism);
    ScramVerifier verifier =
        claimed.flatMap(Claimed::verifier).orElse(ScramVerifier.madeUp(mechanism, name.get()));
    begun = new OpenExchange(ScramExchange.begin(message, verifier), claimed.map(Claimed::caller));
    return new SaslStep.Next(begun.exchange().answer().getBytes(UTF_8));
  }

  private static SaslStep finish(OpenExchange begun, String message) {
    Optional<String> answer = begun.exchange().finish(message);
    return answer.isPresent() && begun.caller().isPresent()
        ? new SaslStep.Known(begun.caller().get(), answer.get().getBytes(UTF_8))
        : new SaslStep.Refused(
            "The password is not a valid token with this user name. A token that was made without"
                + " SCRAM needs PLAIN over TLS.");
  }
}
