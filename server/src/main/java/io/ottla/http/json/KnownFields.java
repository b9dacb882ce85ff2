package io.ottla.http.json;

import io.ottla.platform.result.NameSuggester;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The field names that a request may contain. Also holds error hints for fields that are valid only
 * with another body type, response format or parameter. Immutable.
 */
public final class KnownFields {
  private final Set<String> names;
  private final Map<String, String> fieldHints;
  private final String generalHint;

  /** The allowed field that each commonly guessed name stands for. */
  private final Map<String, String> synonyms;

  /** The allowed fields that hold any JSON value, which is kept as text. */
  private final Set<String> jsonFields;

  private KnownFields(
      Set<String> names,
      Map<String, String> fieldHints,
      String generalHint,
      Map<String, String> synonyms,
      Set<String> jsonFields) {
    this.jsonFields = jsonFields;
    this.names = names;
    this.synonyms = synonyms;
    this.fieldHints = fieldHints;
    this.generalHint = generalHint;
  }

  /** Returns an instance that allows the given names and has no hints. */
  public static KnownFields of(Set<String> names) {
    return new KnownFields(Set.copyOf(names), Map.of(), "", Map.of(), Set.of());
  }

  /** Returns a copy that also allows {@code extraNames}. */
  public KnownFields and(Set<String> extraNames) {
    Set<String> union = new TreeSet<>(names);
    union.addAll(extraNames);
    return new KnownFields(Set.copyOf(union), fieldHints, generalHint, synonyms, jsonFields);
  }

  /**
   * Returns a copy with a specific error message for a field that is not allowed.
   *
   * @param fieldHint the text that follows the field's name in the message, such as "must be sent
   *     in the body"
   */
  public KnownFields withFieldHint(String name, String fieldHint) {
    Map<String, String> hints = new HashMap<>(fieldHints);
    hints.put(name, fieldHint);
    return new KnownFields(names, Map.copyOf(hints), generalHint, synonyms, jsonFields);
  }

  /** Returns a copy that appends a sentence to the error message for unknown fields. */
  public KnownFields withGeneralHint(String sentence) {
    return new KnownFields(names, fieldHints, " " + sentence, synonyms, jsonFields);
  }

  /** Returns a copy that suggests {@code name} for each of the guesses. They remain errors. */
  public KnownFields withSynonyms(String name, Set<String> guesses) {
    Map<String, String> all = new HashMap<>(synonyms);
    guesses.forEach(guess -> all.put(guess, name));
    return new KnownFields(names, fieldHints, generalHint, Map.copyOf(all), jsonFields);
  }

  /** Returns a copy that also allows a field with any JSON value; see {@link JsonTree.JsonText}. */
  public KnownFields withJsonField(String name) {
    return new KnownFields(
        and(Set.of(name)).names, fieldHints, generalHint, synonyms, Set.of(name));
  }

  boolean isJsonField(String name) {
    return jsonFields.contains(name);
  }

  public boolean contains(String name) {
    return names.contains(name);
  }

  /** Returns an exception for a field that occurs more than once. */
  public static ServiceException duplicateField(String name) {
    return ServiceException.invalid(name, "\"" + name + "\" is given twice.");
  }

  /**
   * Returns an exception for a field that is not allowed.
   *
   * @param path the path of the enclosing object, including the trailing separator; empty at the
   *     top level
   */
  public ServiceException unknownField(String path, String name) {
    String displayName = path + ServiceError.abbreviate(name);
    String fieldHint = fieldHints.get(name);
    if (fieldHint != null) {
      return ServiceException.invalid(displayName, "\"" + displayName + "\" " + fieldHint + ".");
    }
    Set<String> sortedNames = new TreeSet<>(names);
    String suggestion =
        Optional.ofNullable(synonyms.get(name))
            .or(() -> NameSuggester.closest(ServiceError.abbreviate(name), sortedNames))
            .map(intended -> " Did you mean \"" + intended + "\"?")
            .orElse("");
    String allowedFields =
        names.isEmpty()
            ? " This request takes no fields."
            : " Allowed fields: " + String.join(", ", sortedNames) + ".";
    return ServiceException.invalid(
        displayName,
        "Unknown field \"" + displayName + "\"." + suggestion + allowedFields + generalHint);
  }
}
