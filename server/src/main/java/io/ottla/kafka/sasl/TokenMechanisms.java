package io.ottla.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.access.caller.Entrance;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The mechanisms by which clients send a token: one of this server, or of its provider. */
final class TokenMechanisms {
  static final String PLAIN = "PLAIN";
  static final String BEARER = "OAUTHBEARER";

  private static final byte[] NOTHING = {};

  /** The name for whom to act, which does not count; the user's name; and the password. */
  private static final Pattern PLAIN_FORM = Pattern.compile("[^\0]*\0([^\0]*)\0([^\0]+)");

  /** The beginning of the field with the token, among fields that end with a byte of value 1. */
  private static final String BEARER_FIELD = "auth=bearer ";

  private TokenMechanisms() {}

  /** Returns the mechanism with a password, which is the token (RFC 4616). */
  static Mechanism plain(Entrance entrance) {
    return message -> {
      Matcher parts = PLAIN_FORM.matcher(new String(message, UTF_8));
      return parts.matches()
          ? known(entrance, parts.group(2))
          : new SaslStep.Refused("The client has sent no password: it has to be a token.");
    };
  }

  /** Returns the mechanism with a bearer token (RFC 7628). */
  static Mechanism bearer(Entrance entrance) {
    return message -> {
      for (String field : new String(message, UTF_8).split("\1", -1)) {
        if (field.regionMatches(true, 0, BEARER_FIELD, 0, BEARER_FIELD.length())) {
          return known(entrance, field.substring(BEARER_FIELD.length()).strip());
        }
      }
      return new SaslStep.Refused("The client has sent no bearer token.");
    };
  }

  private static SaslStep known(Entrance entrance, String token) {
    return entrance
        .admit(token)
        .<SaslStep>map(caller -> new SaslStep.Known(caller, NOTHING))
        .orElseGet(() -> new SaslStep.Refused("The token is unknown, revoked or expired."));
  }
}
