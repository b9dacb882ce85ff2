package io.ottla.content.schema;

/** A schema language. The names are the values of {@code schemaType} in Confluent's REST API. */
public enum SchemaFormat {
  AVRO,
  JSON,
  PROTOBUF
}
