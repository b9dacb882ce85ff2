package io.ottla.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Response;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decodes the events of a binary page. {@code openapi.yaml} describes its bytes. */
final class BinaryEvents {
  static final String MEDIA_TYPE = "application/vnd.ottla.page";

  private static final int ABSENT = -1;

  private BinaryEvents() {}

  /**
   * Reads the events of an array-backed page, and leaves its position at the summary.
   *
   * @throws OttlaException if the page is malformed
   */
  static List<ConsumerRecord> read(ByteBuffer page) {
    List<ConsumerRecord> events = new ArrayList<>();
    try {
      for (int runs = page.getInt(); runs > 0; runs--) {
        String topic = readText(page);
        int partition = page.getInt();
        for (int count = page.getInt(); count > 0; count--) {
          events.add(readEvent(page, topic, partition));
        }
      }
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw Response.malformed("The response is malformed.", e);
    }
    return Collections.unmodifiableList(events);
  }

  private static ConsumerRecord readEvent(ByteBuffer page, String topic, int partition) {
    return ConsumerRecord.builder(topic, partition, page.getLong())
        .timestamp(page.getLong())
        .uid(readText(page))
        .cursor(readOptionalText(page))
        .keySchemaId(readSchemaId(page))
        .key(readBytes(page))
        .schemaId(readSchemaId(page))
        .value(readBytes(page))
        .decodeError(readOptionalText(page))
        .headers(readHeaders(page))
        .build();
  }

  private static List<Header> readHeaders(ByteBuffer page) {
    int count = page.getInt();
    if (count == 0) {
      return List.of();
    }
    List<Header> headers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      headers.add(new Header(readText(page), readBytes(page)));
    }
    return headers;
  }

  private static @Nullable Integer readSchemaId(ByteBuffer page) {
    int id = page.getInt();
    return id == ABSENT ? null : id;
  }

  private static String readText(ByteBuffer page) {
    return readText(page, page.getInt());
  }

  private static @Nullable String readOptionalText(ByteBuffer page) {
    int lengthBytes = page.getInt();
    return lengthBytes == ABSENT ? null : readText(page, lengthBytes);
  }

  private static String readText(ByteBuffer page, int lengthBytes) {
    return new String(
        page.array(), page.arrayOffset() + skip(page, lengthBytes), lengthBytes, UTF_8);
  }

  private static byte @Nullable [] readBytes(ByteBuffer page) {
    int lengthBytes = page.getInt();
    if (lengthBytes == ABSENT) {
      return null;
    }
    int from = page.arrayOffset() + skip(page, lengthBytes);
    return Arrays.copyOfRange(page.array(), from, from + lengthBytes);
  }

  /** Moves past a field, and returns the position of its first byte. */
  private static int skip(ByteBuffer page, int lengthBytes) {
    if (lengthBytes < 0 || lengthBytes > page.remaining()) {
      throw new IllegalArgumentException("invalid length: " + lengthBytes);
    }
    int from = page.position();
    page.position(from + lengthBytes);
    return from;
  }
}
