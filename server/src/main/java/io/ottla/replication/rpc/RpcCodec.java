package io.ottla.replication.rpc;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.platform.json.JsonMappers;
import io.ottla.platform.json.JsonWithBuffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes typed inter-node requests and their responses. Thread-safe.
 *
 * <pre>{@code
 * request:  type id length u8 | type id, UTF-8 | value
 * response: value
 * }</pre>
 *
 * A value is {@link JsonWithBuffers}; decoded buffers are slices of the input. Fields without an
 * explicit name use their Java name in snake case.
 *
 * <p>A missing field is an error. An unknown field is an error in a request. In a response it is
 * skipped, unless the request {@link RpcRequest#returnsPersistedState}.
 */
public final class RpcCodec {
  private static final byte[] NO_HEADER = {};

  private static final JsonMapper JSON =
      JsonMappers.forRecords()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addModule(JsonWithBuffers.module())
          .build();

  private RpcCodec() {}

  static String typeId(Class<?> requestType) {
    JsonTypeName name = requestType.getAnnotation(JsonTypeName.class);
    if (name == null) {
      throw new IllegalArgumentException("request needs @JsonTypeName: " + requestType.getName());
    }
    return name.value();
  }

  /** Encodes a request for {@link RpcDispatcher#dispatch} on another node. */
  public static byte[] encodeRequest(RpcRequest<?> request) {
    byte[] id = typeId(request.getClass()).getBytes(StandardCharsets.UTF_8);
    byte[] header = ByteBuffer.allocate(1 + id.length).put((byte) id.length).put(id).array();
    return JsonWithBuffers.write(JSON.writer(), header, request);
  }

  /** Consumes the type id at the start of a request. */
  static String decodeTypeId(ByteBuffer input) throws IOException {
    int length = readUnsignedByte(input);
    if (length > input.remaining()) {
      throw new IOException("the request's type id is truncated");
    }
    byte[] id = new byte[length];
    input.get(id);
    return new String(id, StandardCharsets.UTF_8);
  }

  /** Decodes the rest of a request, after {@link #decodeTypeId}. */
  static RpcRequest<?> decodeRequest(Class<?> type, ByteBuffer input) throws IOException {
    return (RpcRequest<?>) decodeValue(strict(JSON.readerFor(type)), input);
  }

  static byte[] encodeResponse(RpcRequest<?> request, Object response) {
    ObjectWriter writer = JSON.writerFor(request.responseType(JSON.getTypeFactory()));
    return JsonWithBuffers.write(writer, NO_HEADER, response);
  }

  /**
   * Encodes the response to a call whose request has a custom binary format instead of being an
   * {@link RpcRequest}.
   */
  public static byte[] encodeResponse(Record response) {
    return JsonWithBuffers.write(JSON.writer(), NO_HEADER, response);
  }

  /**
   * Decodes the response to a typed request.
   *
   * @throws IOException if the input is not such a response
   */
  @SuppressWarnings("unchecked") // responseType() is R
  public static <R> R decodeResponse(RpcRequest<R> request, ByteBuffer input) throws IOException {
    ObjectReader reader = JSON.readerFor(request.responseType(JSON.getTypeFactory()));
    return (R) decodeValue(request.returnsPersistedState() ? strict(reader) : reader, input);
  }

  /**
   * Decodes the response to a call whose request has a custom binary format instead of being an
   * {@link RpcRequest}.
   *
   * @throws IOException if the input is not a valid response of the given type
   */
  public static <R> R decodeResponse(Class<R> type, ByteBuffer input) throws IOException {
    return type.cast(decodeValue(JSON.readerFor(type), input));
  }

  private static ObjectReader strict(ObjectReader reader) {
    return reader.with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  private static Object decodeValue(ObjectReader reader, ByteBuffer input) throws IOException {
    Object value = JsonWithBuffers.read(reader, input, /* copies= */ false);
    // If a skipped field was a buffer, later buffers were sliced at the wrong position.
    if (input.hasRemaining()) {
      throw new IOException("the message has " + input.remaining() + " trailing bytes");
    }
    return value;
  }

  private static int readUnsignedByte(ByteBuffer input) throws IOException {
    if (!input.hasRemaining()) {
      throw new IOException("the message is empty");
    }
    return Byte.toUnsignedInt(input.get());
  }
}
