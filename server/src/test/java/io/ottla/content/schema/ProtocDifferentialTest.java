package io.ottla.content.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.type.Money;
import io.ottla.testkit.Seeds;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a file is valid exactly if protoc accepts it, and is then the same schema as protoc's
 * descriptor. {@code qa/checks/protoc} installs protoc and runs this test.
 */
@Tag("soak")
@EnabledIfSystemProperty(named = "ottla.protoc", matches = ".+")
class ProtocDifferentialTest {
  private static final Pattern CHOICE = Pattern.compile("«([^«»]*)»");

  private static final String OPTIONS =
      """
      import "google/protobuf/descriptor.proto";
      message Rules { optional string text = 1; repeated double n = 2; optional Rules inner = 3; extensions 100 to max; }
      extend google.protobuf.FieldOptions { optional Rules rules = 50001; repeated bytes blob = 50002; }
      extend Rules { optional bool even = 100; }
      """;

  /** Each «a|b» is a choice. Some choices make a file invalid. */
  private static final List<String> DECLARATIONS =
      List.of(
          "message A { LABEL «int32|map|.p.map|p . map|E|B|float» «a|map|optional|_1» ="
              + " «1|0x10|010|19000|0|536870911|536870912»; }",
          "message A { map<«string|sint64|bool|float|E», «map|E|bytes|A»> «tags|a_b|A1» = 1;"
              + " «message N {}|message TagsEntry {}|;» }",
          "message A { LABEL string s = 1 [«json_name|default» = «'caf\\303\\251'|\"é\"|'a'"
              + " \"b\"|'\\u00e9\\x41\\n"
              + "'|'\\q'|'[(//'»]; }",
          "message A { optional «double|float|int64|uint32|bytes» n = 1 [default = «-0x1|1e+3|.5|-"
              + " 7|017|-inf|nan|4294967295|'\\xff'»]; }",
          "enum F { «option allow_alias = true;||» X = «0|0|1»; Y = «-0x1|0|2147483647|-"
              + " 2|2147483648»; «reserved -5 to -3, 9;|reserved 'Y';|» }",
          "message A { LABEL int32 a = 1; «reserved 2 to 5, 7;|reserved 1;|reserved 'b';|extensions"
              + " 1 to 9;|extensions 5 to max;» }",
          "message A { oneof o { «|optional|repeated» int32 a = 1; «string b = 2;|map m = 2;|» }"
              + " LABEL bool «c|a|A» = «3|3|1»; }",
          "message A { repeated «int32|string|E» a = 1 [«packed = true|packed = false|deprecated ="
              + " true|lazy = 1|nothing = 1»]; }",
          "service S { rpc Get(«map|stream map|stream .p.map|E») returns («map|stream map») «;|{}|{"
              + " option deprecated = true; }» }",
          "option «java_package = 'é'|optimize_for = SPEED|optimize_for = FAST|java_multiple_files"
              + " = true|go_package = 1»;",
          "OPTIONS message A { optional int32 a = 1"
              + " [«(rules)|(p.rules)|(.p.rules)|(rules).inner»«.text = 'é'|.(even) = true|.n ="
              + " 1e+3| = {[p.even]: true}| = {[even]: true; n: [1, -2]}| = {inner <text:"
              + " '\\303\\251' 'x'>}| = {x: 1}»]; }",
          "OPTIONS message A { extend google.protobuf.FieldOptions { optional sint32 own = 50003; }"
              + " optional int32 a = 1 [«(own) = -0x2|(A.own) = 1|(own) = 'a'|(blob) = '\\xff',"
              + " (blob) = 'é'»]; }");

  @TempDir private Path directory;

  private final List<String> differences = new ArrayList<>();
  private int acceptedCount;

  @Test
  void generatedFiles() {
    Seeds.tryEach(
        600,
        seed -> {
          var random = new Random(new Random(seed).nextLong());
          String declaration = DECLARATIONS.get(random.nextInt(DECLARATIONS.size()));
          boolean isProto3 = !declaration.contains("OPTIONS") && random.nextBoolean();
          String template =
              "syntax = '%s'; package p; message map {} enum E { ZERO = 0; } %s"
                  .formatted(isProto3 ? "proto3" : "proto2", declaration)
                  .replace("OPTIONS", OPTIONS)
                  .replace("LABEL", "«optional|optional|repeated|required|»");
          Files.writeString(
              directory.resolve("a.proto"),
              CHOICE.matcher(template).replaceAll(choice -> pick(choice.group(1), random)));
          compare("a.proto");
        });

    assertThat(differences).isEmpty();
    assertThat(acceptedCount).isGreaterThan(150);
  }

  @Test
  void googlesCommonFiles() throws Exception {
    List<String> names = new ArrayList<>();
    try (FileSystem jar =
            FileSystems.newFileSystem(
                Path.of(Money.class.getProtectionDomain().getCodeSource().getLocation().toURI()));
        Stream<Path> files = Files.walk(jar.getPath("google"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".proto")).toList()) {
        names.add(file.toString());
        Files.createDirectories(directory.resolve(file.getParent().toString()));
        Files.copy(file, directory.resolve(file.toString()));
      }
    }
    for (String name : names) {
      compare(name);
    }

    assertThat(differences).isEmpty();
    assertThat(acceptedCount).isGreaterThan(50);
  }

  private static String pick(String choices, Random random) {
    String[] parts = choices.split("\\|", -1);
    return Matcher.quoteReplacement(parts[random.nextInt(parts.length)]);
  }

  private void compare(String name) throws Exception {
    Path output = directory.resolve("descriptors");
    Path errors = directory.resolve("errors");
    Process protoc =
        new ProcessBuilder(
                System.getProperty("ottla.protoc"),
                "--include_imports",
                "--retain_options",
                "-o" + output,
                name)
            .directory(directory.toFile())
            .redirectError(errors.toFile())
            .start();
    String text = Files.readString(directory.resolve(name));
    if (protoc.waitFor() != 0) {
      if (!normalForm(text, Map.of()).startsWith("invalid")) {
        differences.add(text + " is accepted, but protoc says: " + Files.readString(errors));
      }
      return;
    }
    acceptedCount++;
    List<FileDescriptorProto> files =
        FileDescriptorSet.parseFrom(Files.readAllBytes(output)).getFileList();
    Map<String, String> references = new LinkedHashMap<>();
    for (FileDescriptorProto imported : files.subList(0, files.size() - 1)) {
      if (!imported.getName().startsWith("google/protobuf/")) {
        references.put(imported.getName(), Files.readString(directory.resolve(imported.getName())));
      }
    }
    String fromText = normalForm(text, references);
    String fromDescriptor =
        normalForm(Base64.getEncoder().encodeToString(files.getLast().toByteArray()), references);
    if (fromText.startsWith("invalid") || !fromText.equals(fromDescriptor)) {
      differences.add(text + " is " + fromText + ", but its descriptor is " + fromDescriptor);
    }
  }

  private static String normalForm(String text, Map<String, String> references) {
    try {
      return ParsedSchema.parse(new SchemaSource(SchemaFormat.PROTOBUF, text, references))
          .normalForm();
    } catch (InvalidSchemaException e) {
      return "invalid: " + e.getMessage();
    }
  }
}
