import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Adds what Maven does not know to a CycloneDX SBOM: the libraries that are shaded into jars or
 * bundled into the console, and the Java runtime that runs this program. Their versions are read
 * from the artifacts. {@code distribution/sbom} calls it in the root of the checkout:
 *
 * <pre>{@code
 * java -cp 'server/target/lib/*' build/BundledLibraries.java INPUT OUTPUT JAR...
 * }</pre>
 */
public final class BundledLibraries {
  private static final Path VENDOR_DIRECTORY = Path.of("console/src/main/vendor");
  private static final String SCALAR_FILE = "io/ottla/reference/scalar.js";
  private static final String VERSION = "(\\d+\\.\\d+\\.\\d+)";

  /** A relocated class. Guava's package of that name is its own. */
  private static final Pattern RELOCATED =
      Pattern.compile("(?!com/google/thirdparty/).*/(shaded|thirdparty)/.*\\.class");

  /** A line of Apache's file {@code META-INF/DEPENDENCIES}. */
  private static final Pattern DEPENDENCY = Pattern.compile("([\\w.-]+):([\\w.-]+):jar:(\\S+)");

  /** Shaded libraries that leave no Maven metadata, by a part of their classes' paths. */
  private static final Map<String, String> UNDECLARED =
      Map.of(
          "/shaded/fdp/", "ch.randelshofer/fastdoubleparser",
          "/shaded/com/google/protobuf/", "com.google.protobuf/protobuf-java",
          "/shaded/io/opentelemetry/proto/", "io.opentelemetry.proto/opentelemetry-proto",
          "/thirdparty/jackson/core/", "com.fasterxml.jackson.core/jackson-core");

  /** The npm packages whose versions survive in Scalar's minified bundle. */
  private static final Map<String, String> IN_SCALAR =
      Map.of(
          "@scalar/api-reference", "@scalar/api-reference " + VERSION,
          "vue", "=`(3\\.\\d+\\.\\d+)`}\\)\\);function",
          "highlight.js", "Object\\.isFrozen\\(e\\)\\?\\w+\\(e\\):e}var \\w+=`" + VERSION + "`",
          "fuse.js", "\\.version=`" + VERSION + "`,\\w+\\.createIndex");

  /** The components by their {@code bom-ref}. */
  private final Map<String, ObjectNode> components = new TreeMap<>();

  private BundledLibraries() {}

  public static void main(String[] arguments) throws IOException {
    var libraries = new BundledLibraries();
    for (String jar : List.of(arguments).subList(2, arguments.length)) {
      libraries.addContentsOf(Path.of(jar));
    }
    libraries.addVendored();
    libraries.addRuntime();

    JsonMapper mapper = JsonMapper.shared();
    JsonNode bom = mapper.readTree(Path.of(arguments[0]));
    bom.withArrayProperty("components").addAll(libraries.components.values());
    mapper.writerWithDefaultPrettyPrinter().writeValue(Path.of(arguments[1]), bom);
  }

  private void addContentsOf(Path path) throws IOException {
    String jarName = path.getFileName().toString();
    try (var jar = new ZipFile(path.toFile())) {
      List<String> entries = jar.stream().map(ZipEntry::getName).toList();
      boolean hasShadedLibrary = addDeclared(jarName, jar, entries);
      hasShadedLibrary |= addUndeclared(jarName, jar, entries);
      if (!hasShadedLibrary && entries.stream().anyMatch(RELOCATED.asMatchPredicate())) {
        throw new IOException(jarName + " has a shaded library that UNDECLARED must name");
      }
      if (entries.contains(SCALAR_FILE)) {
        String bundle = read(jar, SCALAR_FILE);
        IN_SCALAR.forEach(
            (name, pattern) -> add("scalar.js", "npm", name, find(pattern, bundle, name)));
      }
    }
  }

  /** Adds the libraries whose Maven metadata is in another one's jar, and returns if it has any. */
  private boolean addDeclared(String jarName, ZipFile jar, List<String> entries)
      throws IOException {
    boolean hasAny = false;
    for (String entry : entries) {
      if (entry.endsWith("/pom.properties")) {
        var pom = new Properties();
        pom.load(new StringReader(read(jar, entry)));
        if (!jarName.startsWith(pom.getProperty("artifactId"))) {
          String name = pom.getProperty("groupId") + "/" + pom.getProperty("artifactId");
          add(jarName, "maven", name, pom.getProperty("version"));
          hasAny = true;
        }
      }
    }
    // Libraries that are not built with Maven, such as gRPC, appear only here.
    if (hasAny && entries.contains("META-INF/DEPENDENCIES")) {
      Matcher line = DEPENDENCY.matcher(read(jar, "META-INF/DEPENDENCIES"));
      while (line.find()) {
        add(jarName, "maven", line.group(1) + "/" + line.group(2), line.group(3));
      }
    }
    return hasAny;
  }

  /** Adds the libraries of {@link #UNDECLARED}, and returns whether the jar has any. */
  private boolean addUndeclared(String jarName, ZipFile jar, List<String> entries)
      throws IOException {
    boolean hasAny = false;
    for (var library : UNDECLARED.entrySet()) {
      String version = "";
      List<String> classes =
          entries.stream().filter(entry -> entry.contains(library.getKey())).toList();
      for (String entry : classes) {
        if (entry.endsWith("/PackageVersion.class")) {
          version = find(VERSION, read(jar, entry), entry);
        }
      }
      if (!classes.isEmpty()) {
        add(jarName, "maven", library.getValue(), version);
        hasAny = true;
      }
    }
    return hasAny;
  }

  /** Each directory is named after an npm package and its version. */
  private void addVendored() throws IOException {
    try (Stream<Path> directories = Files.list(VENDOR_DIRECTORY)) {
      for (Path directory : directories.toList()) {
        String name = directory.getFileName().toString();
        String version = find("-" + VERSION + "$", name, name);
        add("console", "npm", name.replace("-" + version, ""), version);
      }
    }
  }

  private void addRuntime() {
    String version = System.getProperty("java.version");
    add("runtime", "generic", "openjdk", version)
        .put("type", "platform")
        .put("publisher", System.getProperty("java.vendor"))
        .put("cpe", "cpe:2.3:a:oracle:openjdk:" + version + ":*:*:*:*:*:*:*");
  }

  /** Without a version there is no package URL, so scanners skip the component. */
  private ObjectNode add(String container, String type, String name, String version) {
    String purl = "pkg:" + type + "/" + name.replace("@", "%40") + "@" + version;
    ObjectNode component =
        JsonNodeFactory.instance
            .objectNode()
            .put("type", "library")
            .put("bom-ref", container + "/" + name + "@" + version)
            .put("name", name)
            .put("description", "Part of " + container);
    if (!version.isEmpty()) {
      component.put("version", version).put("purl", purl);
    }
    components.put(component.get("bom-ref").asString(), component);
    return component;
  }

  private static String find(String pattern, String text, String name) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    if (!matcher.find()) {
      throw new IllegalStateException("cannot find the version of " + name);
    }
    return matcher.group(1);
  }

  private static String read(ZipFile jar, String entry) throws IOException {
    try (InputStream in = jar.getInputStream(jar.getEntry(entry))) {
      return new String(in.readAllBytes(), ISO_8859_1);
    }
  }
}
