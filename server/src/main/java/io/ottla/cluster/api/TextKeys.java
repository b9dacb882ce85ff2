package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Topic;

/**
 * The rule for requests that select stored keys by their text. If a topic's key subject exists,
 * plain text would silently miss the events that were published with it. Thread-safe.
 */
public final class TextKeys {
  /** Starts each key that has a schema. A raw read returns such a key as text if it is UTF-8. */
  private static final String MAGIC_BYTE = "\0";

  private TextKeys() {}

  /** Returns whether no schema can have encoded the key. */
  public static boolean isPlain(String key) {
    return !key.startsWith(MAGIC_BYTE);
  }

  /** Rejects a field with {@linkplain #isPlain plain} text if the topic's key subject exists. */
  public static void validate(ServingCluster cluster, Topic topic, String field) {
    if (!cluster.schemas().subject(Topic.keySubject(topic.name())).versions().isEmpty()) {
      throw ServiceException.invalid(
          field,
          "topic "
              + topic.name()
              + " has keys with a schema, so a text key would not match:"
              + " give the stored bytes in Base64, as a read with raw=true returns them");
    }
  }
}
