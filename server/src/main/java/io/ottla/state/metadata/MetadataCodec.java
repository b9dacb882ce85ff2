package io.ottla.state.metadata;

import io.ottla.platform.json.JsonMappers;
import java.io.IOException;
import java.nio.ByteBuffer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The bytes of commands and the checkpointed state. Thread-safe.
 *
 * <h2>The bytes</h2>
 *
 * <pre>{@code
 * 0        1
 * version  JSON, UTF-8: {"kind":"create_topic","id":"…","name":"liked",…}
 * }</pre>
 *
 * The form is JSON rather than a compact one, because these entries are few and small. A person can
 * read them in a journal or a checkpoint. The library writes records without code of ours. The
 * kinds' names are annotations, so renaming a class changes no bytes. There is no checksum: the
 * journal and the checkpoint have their own.
 *
 * <h2>Failure</h2>
 *
 * Decoding is strict. Another version, an unknown kind or field, a missing or mistyped field, or
 * bytes behind the end cause an {@code IOException}. A replica that skipped such an entry would
 * differ from the others for ever, so it must fail instead.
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

  /** Returns the command's bytes, which are a payload for the metadata group. */
  public static ByteBuffer encode(MetadataCommand command) {
    return ByteBuffer.wrap(write(MetadataCommand.class, command));
  }

  public static byte[] encodeView(ClusterView view) {
    return encodeState(view.toState());
  }

  public static ClusterView decodeView(byte[] bytes) throws IOException {
    return ClusterView.of(decodeState(bytes));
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

  private static <T> T read(Class<T> type, byte[] bytes) throws IOException {
    if (bytes.length == 0 || bytes[0] != VERSION) {
      throw new IOException(
          "metadata of an unknown version: bytes="
              + bytes.length
              + (bytes.length == 0 ? "" : " version=" + bytes[0])
              + " known="
              + VERSION);
    }
    try {
      T value = JSON.readerFor(type).readValue(bytes, 1, bytes.length - 1);
      if (value == null) {
        throw new IOException("metadata without content");
      }
      return value;
    } catch (JacksonException e) {
      throw new IOException("metadata that is not understood: " + e.getOriginalMessage(), e);
    }
  }

  private static byte[] toArray(ByteBuffer bytes) {
    byte[] array = new byte[bytes.remaining()];
    bytes.duplicate().get(array);
    return array;
  }
}
