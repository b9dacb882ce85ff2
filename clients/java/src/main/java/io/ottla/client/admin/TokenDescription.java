package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A token by which callers show who they are. Immutable.
 *
 * @param name the name of the token's user
 * @param id the part of the token that is no secret
 * @param token the token itself; null unless it was just created, as the server does not keep it
 * @param role {@code admin} or {@code operator}; null if the token has only grants
 * @param grants the rights on some topics and groups, such as {@code produce:orders-*}
 * @param createdAt the time of its creation, in ISO 8601
 * @param expiresAt the time from which on it no longer counts, in ISO 8601; null for never
 * @param json the server's own document
 */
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
   * {@return the token that a document describes}
   *
   * @param document the members of the document, as a server writes them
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
}
