package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.resource.InputStreamSource;
import com.networknt.schema.resource.SchemaLoader;
import java.io.ByteArrayInputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Supplies the documents that a {@code $ref} may name: the schema's references, and the standard
 * meta-schemas in the validator's jar. It replaces the library's loader, which also reads any
 * {@code classpath:} resource. Immutable.
 */
final class JsonSchemaLoader extends SchemaLoader {
  private static final Pattern META_SCHEMA =
      Pattern.compile(
          "https?://json-schema\\.org/draft(-0[467]|/2019-09|/2020-12)/(schema|meta/[a-z-]+)#?");
  private static final Pattern LEADING_DOT_SEGMENTS = Pattern.compile("^[./]*/");

  private final Map<String, String> references;

  JsonSchemaLoader(Map<String, String> references) {
    super(List.of(), List.of());
    this.references = references;
  }

  /** The library has resolved the address against {@code $id}, but names are often relative. */
  @Override
  public InputStreamSource getSchemaResource(AbsoluteIri address) {
    String iri = address.toString();
    if (META_SCHEMA.matcher(iri).matches()) {
      return super.getSchemaResource(address);
    }
    String name =
        references.keySet().stream()
            .filter(
                candidate -> iri.equals(candidate) || iri.endsWith("/" + relativePath(candidate)))
            .sorted()
            .max(Comparator.comparingInt(candidate -> relativePath(candidate).length()))
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "$ref names a document that is not among the schema's references: "
                        + JsonSchemaCompiler.withoutBase(iri)));
    return () -> new ByteArrayInputStream(references.get(name).getBytes(UTF_8));
  }

  private static String relativePath(String name) {
    return LEADING_DOT_SEGMENTS.matcher(name).replaceFirst("");
  }
}
