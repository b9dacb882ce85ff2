package io.ottla.security.token;

import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One version of the contents of a {@link TokenFile}. Immutable.
 *
 * @param text the contents of the file
 * @param revisions the ids of the latest changes that led to this version, oldest first
 * @param tokens in creation order, including expired ones
 */
public record TokenSet(String text, List<String> revisions, List<Token> tokens) {
  /** The version before the first change. Every version descends from it. */
  public static final TokenSet EMPTY = new TokenSet("", List.of(), List.of());

  public TokenSet {
    revisions = List.copyOf(revisions);
    tokens = List.copyOf(tokens);
  }

  /**
   * Returns whether this version equals the other one or was made from it, so that it undoes none
   * of the other's changes. An edit by hand adds no revision, and so does not count.
   */
  public boolean descendsFrom(TokenSet other) {
    if (other.revisions.isEmpty()) {
      return true;
    }
    return revisions.equals(other.revisions)
        ? tokens.equals(other.tokens)
        : revisions.contains(other.revisions.getLast());
  }

  /** Two versions are equal if their texts are, from which the other components derive. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TokenSet that && text.equals(that.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  /** Returns the names of this version's tokens whose ids the other one lacks. */
  List<String> namesMissingFrom(TokenSet other) {
    var otherIds = new HashSet<>(other.tokens.stream().map(Token::id).toList());
    return tokens.stream()
        .filter(token -> !otherIds.contains(token.id()))
        .map(Token::name)
        .toList();
  }
}
