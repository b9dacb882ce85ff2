package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.quoted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.SchemaCompatibilityType;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Changes that Avro's {@link SchemaCompatibility} accepts, although Avro's own reader then fails or
 * returns another value. They are the reason for {@link AvroCompatibility}.
 */
class AvroCompatibilityTest {
  private static final String INT_FIELD = "{'name':'x','type':'int'}";

  static Stream<Arguments> unreadableChanges() {
    String optionalEnum = "['null',{'type':'enum','name':'a.E','symbols':['A']}]";
    String original = record("a.R", INT_FIELD);
    return Stream.of(
        argumentSet(
            "an optional enum moves to another namespace, and gets a symbol",
            optionalEnum,
            optionalEnum.replace("a.E", "b.E").replace("'A'", "'A','B'"),
            "'A'"),
        argumentSet(
            "a record moves to another namespace, and a field is renamed",
            original,
            record("b.R", "{'name':'y','aliases':['x'],'type':'int'}"),
            "{'x':1}"),
        argumentSet(
            "a field stays, and also becomes an alias",
            original,
            record("a.R", INT_FIELD + ",{'name':'y','aliases':['x'],'type':'int'}"),
            "{'x':1}"),
        argumentSet(
            "the compatible branch is not the one that the reader selects",
            original,
            "[" + original.replace("int", "string") + "," + record("b.R", INT_FIELD) + "]",
            "{'x':1}"),
        argumentSet(
            "the reader selects the last of two records with the writer's simple name",
            original,
            "["
                + record("b.R", INT_FIELD)
                + ","
                + record(
                    "c.R", "{'name':'x','type':'int'},{'name':'y','type':'int','default':null}")
                + "]",
            "{'x':1}"),
        argumentSet(
            "an alias merges two branches",
            "[" + original + "," + record("a.S", "") + "]",
            "{'type':'record','name':'a.S','aliases':['R'],'fields':[]}",
            "{'x':1}"));
  }

  @ParameterizedTest
  @MethodSource("unreadableChanges")
  void rejectsAChangeAfterWhichTheReaderFails(String writer, String reader, String value)
      throws Exception {
    assertThatThrownBy(() -> read(writer, reader, value)).isInstanceOf(AvroRuntimeException.class);
    assertOnlyTheLibraryAccepts(writer, reader);
  }

  @Test
  void rejectsAnotherScale() throws Exception {
    String writer = "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}";
    String reader = writer.replace('2', '3');

    assertThat(read(writer, reader, "12.50")).hasToString("1.250");
    assertOnlyTheLibraryAccepts(writer, reader);
  }

  @Test
  void rejectsAnotherUnitOfTime() throws Exception {
    String writer = "{'type':'long','logicalType':'timestamp-millis'}";
    String reader = writer.replace("millis", "micros");

    assertThat(read(writer, reader, "1800000000000")).asString().startsWith("1970-");
    assertOnlyTheLibraryAccepts(writer, reader);
  }

  @Test
  void rejectsNarrowingAStringToAUuid() throws Exception {
    String reader = "{'type':'string','logicalType':'uuid'}";

    assertThatThrownBy(() -> read("'string'", reader, "'a'")).hasMessageContaining("UUID");
    assertOnlyTheLibraryAccepts("'string'", reader);
  }

  private static void assertOnlyTheLibraryAccepts(String writer, String reader)
      throws InvalidSchemaException {
    assertThat(
            SchemaCompatibility.checkReaderWriterCompatibility(parse(reader), parse(writer))
                .getType())
        .isEqualTo(SchemaCompatibilityType.COMPATIBLE);
    assertThat(avro(reader).incompatibilities(avro(writer))).as("our verdict").isNotEmpty();
  }

  private static Object read(String writer, String reader, String value) throws Exception {
    GenericData data = new GenericData().setFastReaderEnabled(false);
    data.addLogicalTypeConversion(new Conversions.DecimalConversion());
    data.addLogicalTypeConversion(new Conversions.UUIDConversion());
    data.addLogicalTypeConversion(new TimeConversions.TimestampMicrosConversion());
    byte[] payload = avro(writer).fromJson(json(value));
    return new GenericDatumReader<>(parse(writer), parse(reader), data)
        .read(null, DecoderFactory.get().binaryDecoder(payload, null));
  }

  private static Schema parse(String text) {
    return new Schema.Parser().setValidateDefaults(false).parse(quoted(text));
  }

  private static String record(String name, String fields) {
    return "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
  }
}
