package io.ottla.http.codec;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.service.produce.ProducerSequence;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The producer id and sequence number from one part of a request: the body, the query string or the
 * headers. Immutable.
 */
public record ProducerParams(OptionalLong id, OptionalLong sequence) {
  /** Neither an id nor a sequence. */
  public static final ProducerParams NONE =
      new ProducerParams(OptionalLong.empty(), OptionalLong.empty());

  /** Reads the producer id and sequence number from the named fields. Both are optional. */
  public static ProducerParams of(Fields fields, String idField, String sequenceField)
      throws InvalidJsonException {
    return new ProducerParams(
        fields.longInteger(idField, 1, Long.MAX_VALUE),
        fields.longInteger(sequenceField, 0, Long.MAX_VALUE));
  }

  /**
   * Merges these values with those from another part of the request.
   *
   * @throws InvalidJsonException if both parts set the same field
   */
  public ProducerParams merge(ProducerParams other) throws InvalidJsonException {
    return new ProducerParams(
        mergeField("producer_id", id, other.id), mergeField("sequence", sequence, other.sequence));
  }

  private static OptionalLong mergeField(String name, OptionalLong first, OptionalLong second)
      throws InvalidJsonException {
    if (first.isPresent() && second.isPresent()) {
      throw InvalidJsonException.field(
          name, "\"" + name + "\" must be set in only one of the body, the query and the headers.");
    }
    return first.isPresent() ? first : second;
  }

  /**
   * Returns the producer id and sequence number, or empty if neither is set.
   *
   * @throws InvalidJsonException if only one of them is set
   */
  public Optional<ProducerSequence> toSequence() throws InvalidJsonException {
    if (id.isEmpty() && sequence.isEmpty()) {
      return Optional.empty();
    }
    if (id.isEmpty()) {
      throw InvalidJsonException.field("producer_id", "\"sequence\" requires \"producer_id\".");
    }
    if (sequence.isEmpty()) {
      throw InvalidJsonException.field("sequence", "\"producer_id\" requires \"sequence\".");
    }
    return Optional.of(new ProducerSequence(id.getAsLong(), sequence.getAsLong()));
  }
}
