package io.ottla.http.codec;

import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProducerSequence;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The producer and sequence number from one part of a request: the body, the query string or the
 * headers. Immutable.
 *
 * @param id identifies a registered producer
 * @param uuid identifies an unregistered producer; not yet validated
 */
public record ProducerParams(OptionalLong id, Optional<String> uuid, OptionalLong sequence) {
  /** Neither a producer nor a sequence. */
  public static final ProducerParams NONE =
      new ProducerParams(OptionalLong.empty(), Optional.empty(), OptionalLong.empty());

  /** Only random UUIDs are accepted, because two producers must never have the same one. */
  private static final Pattern RANDOM_UUID =
      Pattern.compile("(?i)[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");

  /** Reads the optional fields {@code producer_id}, {@code producer_uuid} and {@code sequence}. */
  public static ProducerParams ofFields(Fields fields) {
    return new ProducerParams(
        fields.longInteger("producer_id", 1, Long.MAX_VALUE),
        fields.text("producer_uuid"),
        fields.longInteger("sequence", 0, Long.MAX_VALUE));
  }

  /** Reads the producer id and sequence number from the named headers. Both are optional. */
  public static ProducerParams ofHeaders(Fields headers, String idName, String sequenceName) {
    return new ProducerParams(
        headers.longInteger(idName, 1, Long.MAX_VALUE),
        Optional.empty(),
        headers.longInteger(sequenceName, 0, Long.MAX_VALUE));
  }

  /**
   * Merges these values with those from another part of the request.
   *
   * @throws ServiceException if both parts set the same field
   */
  public ProducerParams merge(ProducerParams other) {
    requireAtMostOne("producer_id", id.isPresent(), other.id.isPresent());
    requireAtMostOne("producer_uuid", uuid.isPresent(), other.uuid.isPresent());
    requireAtMostOne("sequence", sequence.isPresent(), other.sequence.isPresent());
    return new ProducerParams(
        id.isPresent() ? id : other.id,
        uuid.isPresent() ? uuid : other.uuid,
        sequence.isPresent() ? sequence : other.sequence);
  }

  private static void requireAtMostOne(String name, boolean isInFirst, boolean isInSecond) {
    if (isInFirst && isInSecond) {
      throw ServiceException.invalid(
          name, "\"" + name + "\" must be set in only one of the body, the query and the headers.");
    }
  }

  /**
   * Returns the producer and sequence number, or empty if neither is set.
   *
   * @throws ServiceException if only one of them is set, or the producer is invalid
   */
  public Optional<ProducerSequence> toSequence() {
    if (equals(NONE)) {
      return Optional.empty();
    }
    if (id.isEmpty() && uuid.isEmpty()) {
      throw ServiceException.invalid(
          "producer_id", "\"sequence\" requires \"producer_id\" or \"producer_uuid\".");
    }
    if (id.isPresent() && uuid.isPresent()) {
      throw ServiceException.invalid(
          "producer_uuid", "\"producer_uuid\" cannot be combined with \"producer_id\".");
    }
    if (sequence.isEmpty()) {
      String producer = id.isPresent() ? "producer_id" : "producer_uuid";
      throw ServiceException.invalid("sequence", "\"" + producer + "\" requires \"sequence\".");
    }
    return Optional.of(
        uuid.isPresent()
            ? ProducerSequence.unregistered(parseUuid(uuid.get()), sequence.getAsLong())
            : new ProducerSequence(id.getAsLong(), sequence.getAsLong()));
  }

  private static UUID parseUuid(String text) {
    if (!RANDOM_UUID.matcher(text).matches()) {
      throw ServiceException.invalid(
          "producer_uuid", "\"producer_uuid\" must be a random UUID (version 4), with hyphens.");
    }
    return UUID.fromString(text);
  }
}
