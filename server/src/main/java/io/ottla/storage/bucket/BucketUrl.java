package io.ottla.storage.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The location of an object store. Immutable. {@code toString} returns text that {@link #parse}
 * accepts.
 */
public sealed interface BucketUrl {
  /** Describes the valid forms, for error messages. */
  String SYNTAX =
      "a directory, or s3://NAME/PREFIX without credentials and with optional"
          + " ?endpoint=URL&region=REGION&kms_key=KEY&addressing=virtual (which needs an endpoint"
          + " with a host name, and a NAME of letters, digits and hyphens)";

  /**
   * Parses a location. A relative path is resolved against the working directory.
   *
   * @throws IllegalArgumentException if the text does not match {@link #SYNTAX}
   */
  static BucketUrl parse(String text) {
    return parse(text, Path.of(""));
  }

  /** Like {@link #parse(String)}, but resolves a relative path against the given directory. */
  static BucketUrl parse(String text, Path directory) {
    if (text.startsWith("s3://")) {
      return S3.parseUrl(text);
    }
    // A mistyped URL must not become a directory on the local disk.
    require(!text.isBlank() && !text.matches("(?is)\\s*([a-z][a-z0-9+.-]+:|s3//).*"));
    return new Directory(directory.resolve(text).toAbsolutePath().normalize());
  }

  /** Returns a store for this location, without any I/O. The caller must close it. */
  ObjectStore open();

  private static void require(boolean isValid) {
    if (!isValid) {
      throw new IllegalArgumentException("a bucket must be " + SYNTAX);
    }
  }

  /** A directory, which must support hard links. */
  record Directory(Path path) implements BucketUrl {
    @Override
    public ObjectStore open() {
      return new DirectoryStore(path);
    }

    @Override
    public String toString() {
      return path.toString();
    }
  }

  /**
   * A prefix in a bucket of Amazon S3 or a compatible service.
   *
   * @param prefix either empty or ending with {@code /}
   * @param endpoint the URL of a compatible service
   * @param isVirtualHosted whether requests go to {@code NAME.HOST} of the endpoint, instead of
   *     having the name in their path. False without an endpoint, where the SDK decides
   * @param kmsKey the id, alias or ARN of the key with which the service encrypts new objects
   */
  record S3(
      String name,
      String prefix,
      Optional<URI> endpoint,
      Optional<String> region,
      boolean isVirtualHosted,
      Optional<String> kmsKey)
      implements BucketUrl {
    private static final Pattern URL =
        Pattern.compile(
            "s3://(?<name>[a-z0-9][a-z0-9._-]{2,62})(/(?<prefix>[^?]*?))?/?(\\?(?<query>.*))?");

    /** No value may need encoding, because other nodes parse the result of {@link #toString}. */
    private static final Pattern PARAMETER =
        Pattern.compile(
            "endpoint=https?://[^@?#&%+]+|region=[\\w-]+|addressing=virtual|kms_key=[\\w:/.-]+");

    private static final Pattern DNS_LABEL = Pattern.compile("[a-z0-9-]*[a-z0-9]");
    private static final Pattern IP_LITERAL = Pattern.compile("[0-9.]+|\\[.*]");

    private static S3 parseUrl(String text) {
      Matcher url = URL.matcher(text);
      require(url.matches());
      String prefix = Objects.requireNonNullElse(url.group("prefix"), "");
      require(prefix.isEmpty() || ObjectKeys.isValid(prefix));
      Map<String, String> parameters =
          Optional.ofNullable(url.group("query")).map(S3::parseQuery).orElse(Map.of());
      Optional<URI> endpoint = Optional.ofNullable(parameters.get("endpoint")).map(URI::create);
      require(
          endpoint.isEmpty()
              || (endpoint.get().getHost() != null && endpoint.get().getPort() <= 65_535));
      boolean isVirtualHosted = parameters.containsKey("addressing");
      require(!isVirtualHosted || formsHostName(url.group("name"), endpoint));
      return new S3(
          url.group("name"),
          prefix.isEmpty() ? "" : prefix + "/",
          endpoint,
          Optional.ofNullable(parameters.get("region")),
          isVirtualHosted,
          Optional.ofNullable(parameters.get("kms_key")));
    }

    /** Returns false where the SDK would fall back to path style without an error. */
    private static boolean formsHostName(String name, Optional<URI> endpoint) {
      return DNS_LABEL.matcher(name).matches()
          && endpoint.filter(uri -> !IP_LITERAL.matcher(uri.getHost()).matches()).isPresent();
    }

    private static Map<String, String> parseQuery(String query) {
      Map<String, String> parameters = new HashMap<>();
      for (String encoded : query.split("&", -1)) {
        String parameter = URLDecoder.decode(encoded, UTF_8);
        require(PARAMETER.matcher(parameter).matches());
        String[] nameAndValue = parameter.split("=", 2);
        require(parameters.put(nameAndValue[0], nameAndValue[1]) == null);
      }
      return parameters;
    }

    @Override
    public ObjectStore open() {
      return new S3Store(this, S3Store.Options.defaults());
    }

    @Override
    public String toString() {
      StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
      endpoint.ifPresent(uri -> query.add("endpoint=" + uri));
      region.ifPresent(id -> query.add("region=" + id));
      if (isVirtualHosted) {
        query.add("addressing=virtual");
      }
      kmsKey.ifPresent(key -> query.add("kms_key=" + key));
      String path = name + "/" + prefix;
      return "s3://" + path.substring(0, path.length() - 1) + query;
    }
  }
}
