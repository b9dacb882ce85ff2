package io.ottla.http.handler.upload;

import io.ottla.http.codec.DumpLine;
import io.ottla.http.codec.DumpLine.Placing;
import io.ottla.http.codec.EventLine;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ValueLine;
import io.ottla.http.handler.event.ProduceQuery;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The parameters beside a body of many events. Immutable.
 *
 * @param parser the parser of the body's lines or elements
 */
record UploadQuery(StreamRequest streamRequest, LineParser parser) {
  /** The parameter that says what the elements of a JSON array are. */
  static final String ITEMS = "items";

  private static final String LINES = "lines";
  private static final String KEY = "key";
  private static final String KEY_MISSING = "key_missing";
  private static final String PARTITION = "partition";

  private static final KnownFields WITH_LINES = knownWith(LINES);
  private static final KnownFields WITH_ITEMS = knownWith(ITEMS);

  private static KnownFields knownWith(String kind) {
    return ProduceQuery.knownWith(Set.of(kind, KEY, KEY_MISSING, PARTITION));
  }

  /** Reads the parameters of a body of lines. */
  static UploadQuery ofLines(Request request) throws InvalidJsonException {
    return read(request, WITH_LINES, LINES);
  }

  /** Reads the parameters of a body that is an array. */
  static UploadQuery ofItems(Request request) throws InvalidJsonException {
    return read(request, WITH_ITEMS, ITEMS);
  }

  private static UploadQuery read(Request request, KnownFields known, String kind)
      throws InvalidJsonException {
    Fields fields = request.queryFields(known);
    ProduceQuery query = ProduceQuery.read(fields, request.headers());
    return new UploadQuery(
        new StreamRequest(
            query.cluster(), fields.requiredText("topic"), query.timeout(), query.producer()),
        query.trace().in(query.id().in(parser(fields, kind))));
  }

  private static LineParser parser(Fields fields, String kind) throws InvalidJsonException {
    return switch (fields.text(kind).orElse("event")) {
      case "event" -> {
        refuse(fields, kind, KEY, KEY_MISSING, PARTITION);
        yield new EventLine();
      }
      case "value" -> values(fields);
      case "dump" -> {
        refuse(fields, kind, KEY, KEY_MISSING);
        yield dump(fields);
      }
      default -> throw fields.invalid(kind, "must be event, value or dump");
    };
  }

  private static void refuse(Fields fields, String kind, String... ofValues)
      throws InvalidJsonException {
    for (String field : ofValues) {
      if (fields.has(field)) {
        throw InvalidJsonException.field(
            field, "\"" + field + "\" goes with " + kind + "=value; an event says its own.");
      }
    }
  }

  private static LineParser values(Fields fields) throws InvalidJsonException {
    Optional<String> pointer = fields.text(KEY);
    if (pointer.isEmpty() && fields.has(KEY_MISSING)) {
      throw fields.invalid(KEY_MISSING, "needs \"key\", which says where keys are");
    }
    boolean mayHaveNone =
        switch (fields.text(KEY_MISSING).orElse("error")) {
          case "error" -> false;
          case "null" -> true;
          default -> throw fields.invalid(KEY_MISSING, "must be error or null");
        };
    return new ValueLine(
        pointer.isPresent() ? KeyPointer.parse(KEY, pointer.get()) : null,
        mayHaveNone,
        partition(fields));
  }

  private static LineParser dump(Fields fields) throws InvalidJsonException {
    if (fields.text(PARTITION).filter("same"::equals).isPresent()) {
      return new DumpLine(Placing.SAME, null);
    }
    Integer partition = partition(fields);
    return new DumpLine(partition == null ? Placing.BY_KEY : Placing.FIXED, partition);
  }

  private static @Nullable Integer partition(Fields fields) throws InvalidJsonException {
    OptionalInt partition = fields.partition();
    return partition.isPresent() ? partition.getAsInt() : null;
  }
}
