package io.ottla.security.scram;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The server's part of one exchange of messages (RFC 5802, 5). The names of tokens need no
 * preparation, and channels are not bound. One owner.
 *
 * <pre>{@code
 * client: n,,n=<name>,r=<its nonce>         server: r=<both nonces>,s=<salt>,i=<iterations>
 * client: c=biws,r=<both nonces>,p=<proof>  server: v=<signature>
 * }</pre>
 */
public final class ScramExchange {
  private static final Pattern FIRST =
      Pattern.compile("(n,(?:a=[^,]*)?,)(n=([^,]+),r=([\\x21-\\x2b\\x2d-\\x7e]+)(?:,.*)?)");
  private static final Pattern FINAL =
      Pattern.compile("(c=([A-Za-z0-9+/=]+),r=([^,]+)(?:,.*)?),p=([A-Za-z0-9+/=]+)");
  private static final int NONCE_BYTES = 18;

  private final ScramVerifier verifier;
  private final String binding;
  private final String clientNonce;
  private final String nonce;
  private final String firstMessages;
  private final String answer;

  private ScramExchange(ScramVerifier verifier, Matcher first) {
    byte[] random = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(random);
    this.verifier = verifier;
    this.binding = Base64.getEncoder().encodeToString(first.group(1).getBytes(UTF_8));
    this.clientNonce = first.group(4);
    this.nonce = clientNonce + Base64.getEncoder().encodeToString(random);
    this.answer = "r=" + nonce + ",s=" + verifier.salt() + ",i=" + verifier.iterations();
    this.firstMessages = first.group(2) + "," + answer;
  }

  /** Returns the name in a client's first message; empty if this is no such message. */
  public static Optional<String> name(String first) {
    Matcher parts = FIRST.matcher(first);
    return parts.matches()
        ? Optional.of(parts.group(3).replace("=2C", ",").replace("=3D", "="))
        : Optional.empty();
  }

  /** Begins an exchange with a client's first message, which has a {@link #name}. */
  public static ScramExchange begin(String first, ScramVerifier verifier) {
    Matcher parts = FIRST.matcher(first);
    if (!parts.matches()) {
      throw new IllegalArgumentException("the first message has another form");
    }
    return new ScramExchange(verifier, parts);
  }

  /** The answer to the first message. */
  public String answer() {
    return answer;
  }

  /**
   * Checks the proof in a client's last message.
   *
   * @return the last answer; empty if the client does not know the secret
   */
  public Optional<String> finish(String last) {
    Matcher parts = FINAL.matcher(last);
    if (!parts.matches() || !parts.group(2).equals(binding) || !isNonce(parts.group(3))) {
      return Optional.empty();
    }
    byte[] exchange = (firstMessages + "," + parts.group(1)).getBytes(UTF_8);
    try {
      return verifier.isProof(Base64.getDecoder().decode(parts.group(4)), exchange)
          ? Optional.of("v=" + verifier.serverSignature(exchange))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // the proof is no Base64
    }
  }

  /** Older versions of librdkafka, such as Debian 12's, send their own part of the nonce twice. */
  private boolean isNonce(String sent) {
    return sent.equals(nonce) || sent.equals(clientNonce + nonce);
  }
}
