package io.ottla.http.codec;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.service.produce.ProducerSequence;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The id and the sequence of a producer, from one of the places where a request may give them.
 * Immutable.
 */
public record ProducerNumbers(OptionalLong id, OptionalLong sequence) {
  /** Neither an id nor a sequence. */
  public static final ProducerNumbers NONE =
      new ProducerNumbers(OptionalLong.empty(), OptionalLong.empty());

  /** Reads the numbers from these fields. */
  public static ProducerNumbers of(Fields fields, String idField, String sequenceField)
      throws InvalidJsonException {
    return new ProducerNumbers(
        fields.longInteger(idField, 1, Long.MAX_VALUE),
        fields.longInteger(sequenceField, 0, Long.MAX_VALUE));
  }

  /** Returns these numbers and those of another place. Each may be given once. */
  public ProducerNumbers and(ProducerNumbers other) throws InvalidJsonException {
    return new ProducerNumbers(
        either("producer_id", id, other.id), either("sequence", sequence, other.sequence));
  }

  private static OptionalLong either(String name, OptionalLong one, OptionalLong other)
      throws InvalidJsonException {
    if (one.isPresent() && other.isPresent()) {
      throw InvalidJsonException.field(name, "\"" + name + "\" is given in two places.");
    }
    return one.isPresent() ? one : other;
  }

  /**
   * Returns the id and the sequence, or nothing if neither was given. Refuses one without the
   * other.
   */
  public Optional<ProducerSequence> toSequence() throws InvalidJsonException {
    if (id.isEmpty() && sequence.isEmpty()) {
      return Optional.empty();
    }
    if (id.isEmpty()) {
      throw InvalidJsonException.field("producer_id", "A \"sequence\" needs a \"producer_id\".");
    }
    if (sequence.isEmpty()) {
      throw InvalidJsonException.field("sequence", "A \"producer_id\" needs a \"sequence\".");
    }
    return Optional.of(new ProducerSequence(id.getAsLong(), sequence.getAsLong()));
  }
}
