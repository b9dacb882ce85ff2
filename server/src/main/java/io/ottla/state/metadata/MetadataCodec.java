package io.ottla.state.metadata;

import io.ottla.platform.json.JsonMappers;
import io.ottla.platform.json.JsonValues;
import java.io.IOException;
import java.nio.ByteBuffer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serializes metadata commands and checkpoints. Thread-safe.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * 0        1
 * version  JSON, UTF-8: {"kind":"create_topic","id":"…","name":"liked",…}
 * }</pre>
 *
 * Metadata entries are few and small, so they do not need a compact encoding. JSON is
 * human-readable in a journal or checkpoint, and needs no hand-written serializers. The {@code
 * kind} values are set by annotations, so renaming a class does not change the format. There is no
 * checksum, because the journal and the checkpoint have their own.
 *
 * <h2>Failure</h2>
 *
 * Decoding is strict. An unsupported version, an unknown kind or field, a missing or mistyped
 * field, or trailing bytes cause an {@code IOException}. A replica that skipped such an entry would
 * diverge permanently, so it must fail instead.
 */
public final class MetadataCodec {
  private static final byte VERSION = 1;

  private static final JsonMapper JSON =
      JsonMappers.forPersistedRecords()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .build();

  private MetadataCodec() {}

  /** Encodes a command as the payload of a metadata group entry. */
  public static ByteBuffer encode(MetadataCommand command) {
    return ByteBuffer.wrap(write(MetadataCommand.class, command));
  }

  /** Encodes a view in the checkpoint format. */
  public static byte[] encodeView(ClusterView view) {
    return encodeState(view.toState());
  }

  /**
   * Decodes the output of {@link #encodeView}.
   *
   * @throws IOException if the bytes are malformed or have an unsupported version
   */
  public static ClusterView decodeView(byte[] bytes) throws IOException {
    return ClusterView.of(decodeState(bytes));
  }

  /**
   * Returns whether an encoded view has more JSON values than a limit, without decoding it.
   *
   * @throws IOException if the bytes are malformed or have an unsupported version
   */
  public static boolean hasMoreValuesThan(byte[] bytes, long limit) throws IOException {
    requireVersion(bytes);
    try (JsonParser parser =
        JSON.reader()
            .without(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .createParser(bytes, 1, bytes.length - 1)) {
      return JsonValues.count(parser) > limit;
    } catch (JacksonException e) {
      throw new IOException("malformed metadata: " + e.getOriginalMessage(), e);
    }
  }

  static MetadataCommand decodeCommand(ByteBuffer bytes) throws IOException {
    return read(MetadataCommand.class, toArray(bytes));
  }

  static byte[] encodeState(ClusterState state) {
    return write(ClusterState.class, state);
  }

  static ClusterState decodeState(byte[] bytes) throws IOException {
    return read(ClusterState.class, bytes);
  }

  private static <T> byte[] write(Class<T> type, T value) {
    byte[] json = JSON.writerFor(type).writeValueAsBytes(value);
    byte[] bytes = new byte[json.length + 1];
    bytes[0] = VERSION;
    System.arraycopy(json, 0, bytes, 1, json.length);
    return bytes;
  }

  private static void requireVersion(byte[] bytes) throws IOException {
    if (bytes.length == 0 || bytes[0] != VERSION) {
      throw new IOException(
          "unsupported metadata version: bytes="
              + bytes.length
              + (bytes.length == 0 ? "" : " version=" + bytes[0])
              + " supported="
              + VERSION);
    }
  }

  private static <T> T read(Class<T> type, byte[] bytes) throws IOException {
    requireVersion(bytes);
    try {
      T value = JSON.readerFor(type).readValue(bytes, 1, bytes.length - 1);
      if (value == null) {
        throw new IOException("metadata is null");
      }
      return value;
    } catch (JacksonException e) {
      throw new IOException("malformed metadata: " + e.getOriginalMessage(), e);
    }
  }

  private static byte[] toArray(ByteBuffer bytes) {
    byte[] array = new byte[bytes.remaining()];
    bytes.duplicate().get(array);
    return array;
  }
}
