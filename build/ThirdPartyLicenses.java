import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Writes the files {@code NOTICE} and {@code THIRD-PARTY-LICENSES} of a package, from the jars in
 * its directory {@code lib}. Fails if the license of a jar is unknown. {@code distribution/pack}
 * calls it in the root of the checkout:
 *
 * <pre>{@code
 * java build/ThirdPartyLicenses.java PACKAGE_DIRECTORY
 * }</pre>
 */
public final class ThirdPartyLicenses {
  private static final Path TEXTS = Path.of("distribution/licenses");
  private static final Path DECLARATIONS = TEXTS.resolve("libraries.txt");
  private static final Pattern LICENSE_FILE = fileNamed("licen[sc]e|copying");
  private static final Pattern NOTICE_FILE = fileNamed("notice");
  private static final String RULE = "=".repeat(80);

  /** A line of {@link #DECLARATIONS}. */
  private record Declaration(String artifacts, String license, String attribution) {
    static Declaration parse(String line) {
      String[] fields = line.split(" +", 3);
      return new Declaration(fields[0], fields[1], fields.length == 3 ? fields[2] : "");
    }

    boolean appliesTo(String jarName) {
      return jarName.matches("(" + artifacts + ")-\\d.*");
    }

    String text() throws IOException {
      return Files.readString(
          license.equals("Apache-2.0") ? Path.of("LICENSE") : TEXTS.resolve(license + ".txt"));
    }
  }

  /** Texts, each with the places that it applies to. Texts that differ only in spacing are one. */
  private static final class Texts {
    private record Section(List<String> places, String text) {}

    private final Map<String, Section> sections = new LinkedHashMap<>();

    void add(String place, String text) {
      sections
          .computeIfAbsent(text.replaceAll("\\s", ""), _ -> new Section(new ArrayList<>(), text))
          .places()
          .add(place);
    }

    void write(Path file, String introduction) throws IOException {
      var output = new StringBuilder(introduction);
      for (Section section : sections.values()) {
        String places = String.join("\n", section.places());
        output.append(String.join("\n", "", RULE, places, RULE, "", section.text(), ""));
      }
      Files.writeString(file, output);
    }
  }

  private final List<Declaration> declarations;
  private final Texts licenses = new Texts();
  private final Texts notices = new Texts();

  private ThirdPartyLicenses(List<Declaration> declarations) {
    this.declarations = declarations;
  }

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    var collector =
        new ThirdPartyLicenses(
            Files.readAllLines(DECLARATIONS).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(Declaration::parse)
                .toList());
    try (Stream<Path> jars = Files.walk(directory.resolve("lib"))) {
      for (Path jar : jars.filter(Files::isRegularFile).sorted().toList()) {
        collector.add(jar);
      }
    }
    collector.notices.write(
        directory.resolve("NOTICE"),
        Files.readString(Path.of("NOTICE")) + "\nThe notices of the jars in lib/ follow.\n");
    collector.licenses.write(
        directory.resolve("THIRD-PARTY-LICENSES"),
        "The licenses of the jars in lib/. Those of the Java runtime are in runtime/legal/.\n");
  }

  private void add(Path path) throws IOException {
    String jarName = path.getFileName().toString();
    boolean hasLicense = jarName.startsWith("ottla-");
    try (var jar = new ZipFile(path.toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        String place = jarName + ": " + entry.getName();
        if (LICENSE_FILE.matcher(entry.getName()).matches()) {
          licenses.add(place, read(jar, entry));
          hasLicense = true;
        } else if (NOTICE_FILE.matcher(entry.getName()).matches()) {
          notices.add(place, read(jar, entry));
        }
      }
    }
    List<Declaration> declared =
        declarations.stream().filter(declaration -> declaration.appliesTo(jarName)).toList();
    if (!hasLicense && declared.isEmpty()) {
      throw new IOException(jarName + " has no license file. Name its license in " + DECLARATIONS);
    }
    for (Declaration declaration : declared) {
      String place = jarName + " (" + declaration.license() + ") " + declaration.attribution();
      licenses.add(place.strip(), declaration.text());
    }
  }

  /** Matches the paths of files, other than classes, whose names contain one of these words. */
  private static Pattern fileNamed(String words) {
    return Pattern.compile("(?i)(.*/)?[^/]*(" + words + ")[^/]*(?<!\\.class)");
  }

  private static String read(ZipFile jar, ZipEntry entry) throws IOException {
    try (InputStream in = jar.getInputStream(entry)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
