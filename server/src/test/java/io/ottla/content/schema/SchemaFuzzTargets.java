package io.ottla.content.schema;

import static io.ottla.fuzz.FuzzInputs.SEPARATOR;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzInputs;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.json.JsonScanner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Fuzzes schemas together with values. An input has two parts: the text of a schema, and a value,
 * which is read both as JSON and as a payload. Without the first part, the value belongs to a fixed
 * schema that uses most features of its format.
 */
public final class SchemaFuzzTargets {
  /** {@link Budget} allows a value 10,000 steps, and 16 more for each byte. */
  private static final Bound BOUND = new Bound(16 * 1024, 16 * 1024);

  private static final Example AVRO =
      new Example(
          SchemaFormat.AVRO,
          """
          {'type':'record','name':'R','namespace':'n','aliases':['Q'],'fields':[
            {'name':'s','type':['null','string','R'],'default':null}, {'name':'b','type':'bytes','default':'a'},
            {'name':'m','type':{'type':'map','values':{'type':'array','items':'double'}}},
            {'name':'e','type':{'type':'enum','name':'E','symbols':['A','B'],'default':'A'}},
            {'name':'f','type':{'type':'fixed','name':'F','size':2}}, {'name':'x','type':'float'}, {'name':'y','type':'boolean'},
            {'name':'d','type':{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}},
            {'name':'t','type':{'type':'long','logicalType':'timestamp-millis'}}, {'name':'i','type':'int','order':'ignore'}]}
          """,
          "{'s':'é','b':'AAE=','m':{'k':[1.5]},'e':'B','f':'AAE=','x':1,'y':true,'d':1.25,'t':1,'i':-1}");
  private static final Example JSON =
      new Example(
          SchemaFormat.JSON,
          """
          {'$schema':'https://json-schema.org/draft/2020-12/schema','type':'object','required':['s'],'unevaluatedProperties':false,
           '$defs':{'n':{'type':'number','multipleOf':0.5,'exclusiveMinimum':0,'maximum':1e9}},
           'properties':{'s':{'type':'string','pattern':'^[a-z]\\\\d{1,3}(x|y)?$','maxLength':9,'format':'email'}, 'r':{'$ref':'#'},
             'a':{'type':'array','prefixItems':[{'const':1}],'items':{'$ref':'#/$defs/n'},'uniqueItems':true,'contains':{'enum':[1,'a']}},
             'o':{'oneOf':[{'type':'null'},{'not':{'type':'null'}}],'anyOf':[true],'allOf':[{'propertyNames':{'minLength':1}}]}},
           'patternProperties':{'^x':{'if':{'type':'integer'},'then':{'minimum':1},'else':false}},'dependentRequired':{'a':['s']}}
          """,
          "{'s':'a1','r':{'s':'b22x'},'a':[1,2.5],'o':{'k':1},'x1':1}");
  private static final Example PROTOBUF =
      new Example(
          SchemaFormat.PROTOBUF,
          """
          syntax = 'proto3'; package p; option java_package = 'q';
          import 'google/protobuf/timestamp.proto'; import 'google/protobuf/struct.proto'; import 'google/protobuf/any.proto';
          import 'google/protobuf/duration.proto'; import 'google/protobuf/wrappers.proto'; import 'google/protobuf/field_mask.proto';
          message M {
            string s = 1 [json_name = 't']; repeated sint64 n = 2; map<string, M> m = 3; optional bytes b = 4; reserved 20 to 30;
            oneof o { double d = 5; E e = 6; } enum E { A = 0; B = 1; } message N { fixed32 f = 1; } N inner = 7;
            google.protobuf.Timestamp at = 8; google.protobuf.Value v = 9; google.protobuf.Any any = 10;
            google.protobuf.Duration took = 11; google.protobuf.UInt64Value u = 12; google.protobuf.FieldMask mask = 13;
          }
          service S { rpc Get(M) returns (stream M); }
          """,
          "{'t':'a','n':['-1',2],'m':{'k':{'d':1.5}},'b':'AAE=','e':'B','inner':{'f':1},'at':'2026-01-01T00:00:00Z',"
              + "'v':{'a':[1,null]},'took':'1.5s','u':'7','mask':'a.b'}");

  private static final String PROTO2 =
      "message M { required int32 a = 1 [default = 5]; message G { repeated bool b = 3"
          + " [packed = true]; } extensions 10 to max; } extend M { optional string x = 10; }";

  private SchemaFuzzTargets() {}

  private record Example(SchemaFormat format, String text, String value) {}

  public static List<FuzzTarget> all() throws InvalidSchemaException {
    return List.of(
        target(
            AVRO,
            "['null',{'type':'array','items':'null'}]" + SEPARATOR + "[null]",
            "'string'" + SEPARATOR + "'a'"),
        target(
            JSON,
            "{'$schema':'http://json-schema.org/draft-07/schema#','items':[{'$id':'a'}],'dependencies':{'a':['b']}}"
                + SEPARATOR
                + "[1]"),
        target(
            PROTOBUF,
            PROTO2 + SEPARATOR + "{'a':1}",
            TestSchemas.protobuf("message M { int32 a = 1; }").serialized()
                + SEPARATOR
                + "{'a':1}"));
  }

  private static FuzzTarget target(Example example, String... moreSeeds)
      throws InvalidSchemaException {
    ParsedSchema fixed = TestSchemas.parse(example.format(), example.text());
    Callable<List<byte[]>> seeds =
        () -> {
          List<byte[]> inputs =
              new ArrayList<>(
                  FuzzInputs.texts(
                      example.text() + SEPARATOR + example.value(), SEPARATOR + example.value()));
          byte[] payload = fixed.fromJson(TestSchemas.json(example.value()));
          inputs.add(
              ByteBuffer.allocate(1 + payload.length)
                  .put(SEPARATOR.getBytes(UTF_8))
                  .put(payload)
                  .array());
          inputs.addAll(FuzzInputs.texts(moreSeeds));
          return inputs;
        };
    return new FuzzTarget(
            example.format().name().toLowerCase(Locale.ROOT),
            BOUND,
            seeds,
            input -> parse(fixed, input))
        .rejectingWith(InvalidSchemaException.class);
  }

  private static boolean parse(ParsedSchema fixed, byte[] input) throws InvalidSchemaException {
    List<byte[]> parts = FuzzInputs.split(input, 2);
    ParsedSchema schema = fixed;
    if (parts.get(0).length > 0) {
      schema =
          ParsedSchema.parse(
              new SchemaSource(fixed.format(), new String(parts.get(0), UTF_8), Map.of()));
      var _ = schema.serialized();
      var _ = schema.incompatibilities(fixed);
      var _ = fixed.incompatibilities(schema);
    }
    ByteBuffer value = ByteBuffer.wrap(parts.get(1));
    var _ = schema.lacksMessageIndexes(value);
    boolean isValid = TestSchemas.isValid(schema, value);
    boolean isDecoded = decodes(schema, value);
    try {
      return decodes(schema, ByteBuffer.wrap(schema.fromJson(value)));
    } catch (SchemaViolationException e) {
      return isValid && isDecoded;
    }
  }

  private static boolean decodes(ParsedSchema schema, ByteBuffer payload) {
    try {
      byte[] json = schema.toJson(payload);
      FuzzInputs.require(
          JsonScanner.scan(json, 0, json.length) != JsonScanner.ScanResult.NOT_JSON,
          "a decoded value is JSON");
      return true;
    } catch (SchemaViolationException e) {
      return false;
    }
  }
}
