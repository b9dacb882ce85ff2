package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A description of an access token. Immutable.
 *
 * @param name the principal name
 * @param id the non-secret part of the token
 * @param token the secret token; null except on creation, because the server does not store it
 * @param role {@code admin} or {@code operator}; null if the token has only grants
 * @param grants permissions on specific topics and groups, such as {@code produce:orders-*}
 * @param createdAt the creation time, in ISO 8601
 * @param expiresAt the expiry time, in ISO 8601; null for no expiry
 * @param json the JSON returned by the server
 */
@Experimental
public record TokenDescription(
    String name,
    String id,
    @Nullable String token,
    @Nullable String role,
    List<String> grants,
    String createdAt,
    @Nullable String expiresAt,
    String json) {

  /**
   * {@return a description built from a parsed JSON object}
   *
   * @param document the object's fields, named as in the HTTP API
   */
  public static TokenDescription of(Map<String, Object> document) {
    return of(new Fields(document));
  }

  static TokenDescription of(Fields fields) {
    return new TokenDescription(
        fields.text("name"),
        fields.text("id"),
        fields.optionalText("token"),
        fields.optionalText("role"),
        fields.texts("grants"),
        fields.text("created_at"),
        fields.optionalText("expires_at"),
        fields.json());
  }

  /** {@return the name and id} Omits the secret, so that it is safe to log. */
  @Override
  public String toString() {
    return "TokenDescription[name=" + name + ", id=" + id + "]";
  }
}
