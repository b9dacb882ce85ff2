package io.ottla.security.scram;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The server side of one SCRAM exchange (RFC 5802, section 5). Channel binding is not supported,
 * and token names need no SASLprep normalization. Not thread-safe.
 *
 * <pre>{@code
 * client-first:  n,,n=<name>,r=<client nonce>
 * server-first:  r=<combined nonce>,s=<salt>,i=<iterations>
 * client-final:  c=biws,r=<combined nonce>,p=<proof>
 * server-final:  v=<signature>
 * }</pre>
 */
public final class ScramExchange {
  private static final Pattern CLIENT_FIRST =
      Pattern.compile("(n,(?:a=[^,]*)?,)(n=([^,]+),r=([\\x21-\\x2b\\x2d-\\x7e]+)(?:,.*)?)");
  private static final Pattern CLIENT_FINAL =
      Pattern.compile("(c=([A-Za-z0-9+/=]+),r=([^,]+)(?:,.*)?),p=([A-Za-z0-9+/=]+)");
  private static final int NONCE_BYTES = 18;

  private final ScramVerifier verifier;
  private final String channelBinding;
  private final String clientNonce;
  private final String nonce;
  private final String authMessagePrefix;
  private final String serverFirstMessage;

  private ScramExchange(ScramVerifier verifier, Matcher clientFirst) {
    byte[] serverNonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(serverNonce);
    this.verifier = verifier;
    this.channelBinding = Base64.getEncoder().encodeToString(clientFirst.group(1).getBytes(UTF_8));
    this.clientNonce = clientFirst.group(4);
    this.nonce = clientNonce + Base64.getEncoder().encodeToString(serverNonce);
    this.serverFirstMessage =
        "r=" + nonce + ",s=" + verifier.salt() + ",i=" + verifier.iterations();
    this.authMessagePrefix = clientFirst.group(2) + "," + serverFirstMessage;
  }

  /** Returns the username in a client-first message, or empty if the message is malformed. */
  public static Optional<String> parseUsername(String clientFirst) {
    Matcher matcher = CLIENT_FIRST.matcher(clientFirst);
    return matcher.matches()
        ? Optional.of(matcher.group(3).replace("=2C", ",").replace("=3D", "="))
        : Optional.empty();
  }

  /**
   * Begins an exchange with a client-first message.
   *
   * @throws IllegalArgumentException if the message is malformed, that is, if {@link
   *     #parseUsername} returns empty
   */
  public static ScramExchange begin(String clientFirst, ScramVerifier verifier) {
    Matcher matcher = CLIENT_FIRST.matcher(clientFirst);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("malformed SCRAM client-first message");
    }
    return new ScramExchange(verifier, matcher);
  }

  /** Returns the server-first message, which is the response to the client-first message. */
  public String serverFirstMessage() {
    return serverFirstMessage;
  }

  /**
   * Verifies the proof in the client-final message.
   *
   * @return the server-final message, or empty if the client's message is malformed or its proof is
   *     wrong
   */
  public Optional<String> finish(String clientFinal) {
    Matcher matcher = CLIENT_FINAL.matcher(clientFinal);
    if (!matcher.matches()
        || !matcher.group(2).equals(channelBinding)
        || !isExpectedNonce(matcher.group(3))) {
      return Optional.empty();
    }
    byte[] authMessage = (authMessagePrefix + "," + matcher.group(1)).getBytes(UTF_8);
    try {
      return verifier.verifyProof(Base64.getDecoder().decode(matcher.group(4)), authMessage)
          ? Optional.of("v=" + verifier.serverSignature(authMessage))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // the proof is not valid Base64
    }
  }

  /**
   * Checks the combined nonce. Tolerates older librdkafka versions, such as the one in Debian 12,
   * which send the client nonce twice.
   */
  private boolean isExpectedNonce(String receivedNonce) {
    return receivedNonce.equals(nonce) || receivedNonce.equals(clientNonce + nonce);
  }
}
