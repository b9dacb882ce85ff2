package io.ottla.server.config;

import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.security.authorization.Permissions;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The type of a setting: the texts that may be written, and the object that they stand for.
 * Immutable.
 *
 * @param <T> the class of the object
 */
public final class ValueType<T> {
  /** The number of texts in a value, and their form in the file. */
  enum Shape {
    /** One text. */
    ONE,
    /** Any number of texts, a list in the file. */
    LIST,
    /** Any number of texts {@code name=value}, a section in the file. */
    MAP
  }

  private static final List<String> BOOLEANS = List.of("true", "false");

  private final Shape shape;
  private final String label;
  private final String form;
  private final List<String> choices;
  private final BiFunction<List<String>, Path, T> reader;
  private final Function<T, List<String>> writer;

  private ValueType(
      Shape shape,
      String label,
      String form,
      List<String> choices,
      BiFunction<List<String>, Path, T> reader,
      Function<T, List<String>> writer) {
    this.shape = shape;
    this.label = label;
    this.form = form;
    this.choices = choices;
    this.reader = reader;
    this.writer = writer;
  }

  private static <T> ValueType<T> one(
      String label, String form, List<String> choices, Function<String, T> read) {
    return new ValueType<>(
        Shape.ONE,
        label,
        form,
        choices,
        (texts, directory) -> read.apply(texts.getFirst()),
        value -> List.of(value.toString()));
  }

  /** Returns the type of texts that are not empty. */
  public static ValueType<String> text() {
    return one("TEXT", "a text", List.of(), text -> require(!text.isBlank(), text));
  }

  /** Returns the type of URLs with a host. */
  public static ValueType<String> url() {
    return one(
        "URL",
        "a URL such as https://login.example.org",
        List.of(),
        text -> require(URI.create(text).getHost() != null, text));
  }

  /** Returns the type of origins of web pages. */
  public static ValueType<String> origin() {
    return one(
        "ORIGIN",
        "a scheme, a host and perhaps a port, such as https://app.example.org",
        List.of(),
        text -> require(AllowedOrigins.isOrigin(text), text));
  }

  /** Returns the type of addresses that Kafka's clients are told. */
  public static ValueType<AdvertisedAddress> advertised() {
    return one(
        "HOST[:PORT]",
        "a name or address, with or without a port",
        List.of(),
        AdvertisedAddress::parse);
  }

  /** Returns the type of rights: a role, grants or both, with spaces between them. */
  public static ValueType<Permissions> rights() {
    return one(
        "RIGHTS",
        "a role, or grants such as produce:orders, with spaces between them",
        List.of(),
        Permissions::parse);
  }

  /** Returns the type of IP addresses. */
  public static ValueType<InetAddress> address() {
    return new ValueType<>(
        Shape.ONE,
        "ADDRESS",
        "an IP address",
        List.of(),
        (texts, directory) -> InetAddress.ofLiteral(texts.getFirst()),
        address -> List.of(address.getHostAddress()));
  }

  /** Returns the type of whole numbers from {@code least} to {@code most}. */
  public static ValueType<Integer> number(int least, int most) {
    return one(
        "N",
        "a whole number from " + least + " to " + most,
        List.of(),
        text -> {
          int number = Integer.parseInt(text);
          return require(number >= least && number <= most, number);
        });
  }

  /** Returns the type of ports, or {@code off} for none. */
  public static ValueType<OptionalInt> portOrOff() {
    ValueType<Integer> port = number(1, 65_535);
    return new ValueType<>(
        Shape.ONE,
        "off|N",
        port.form + ", or off",
        List.of("off"),
        (texts, directory) ->
            texts.getFirst().equals("off")
                ? OptionalInt.empty()
                : OptionalInt.of(port.reader.apply(texts, directory)),
        value -> List.of(value.isPresent() ? Integer.toString(value.getAsInt()) : "off"));
  }

  /** Returns the type of {@code true} and {@code false}. Its flag needs no value. */
  public static ValueType<Boolean> trueOrFalse() {
    return one(
        "true|false",
        "true or false",
        BOOLEANS,
        text -> require(BOOLEANS.contains(text), text.equals("true")));
  }

  /** Returns the type of the values of an enum, which are written in lower case. */
  public static <E extends Enum<E>> ValueType<E> oneOf(Class<E> values) {
    List<String> choices =
        Arrays.stream(values.getEnumConstants()).map(ValueType::lowerCase).toList();
    return new ValueType<>(
        Shape.ONE,
        String.join("|", choices),
        "one of " + String.join(", ", choices),
        choices,
        (texts, directory) -> {
          String text = texts.getFirst();
          return Enum.valueOf(
              values, require(choices.contains(text), text).toUpperCase(Locale.ROOT));
        },
        value -> List.of(lowerCase(value)));
  }

  private static String lowerCase(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the type of sizes in bytes, such as {@code 512MiB}, within these bounds. */
  public static ValueType<Long> size(String least, String most) {
    return quantity("SIZE", "a size", Units.OF_SIZES, least, most, bytes -> bytes, bytes -> bytes);
  }

  /** Returns the type of durations, such as {@code 30s}, within these bounds. */
  public static ValueType<Duration> duration(String least, String most) {
    return quantity(
        "DURATION",
        "a duration",
        Units.OF_DURATIONS,
        least,
        most,
        Duration::ofMillis,
        Duration::toMillis);
  }

  private static <T> ValueType<T> quantity(
      String label,
      String what,
      Units units,
      String least,
      String most,
      Function<Long, T> fromNumber,
      Function<T, Long> toNumber) {
    return new ValueType<>(
        Shape.ONE,
        label,
        what + " from " + least + " to " + most + " (units: " + units.names() + ")",
        List.of(),
        (texts, directory) -> {
          long number = units.read(texts.getFirst());
          boolean fits = number >= units.read(least) && number <= units.read(most);
          return fromNumber.apply(require(fits, number));
        },
        value -> List.of(units.write(toNumber.apply(value))));
  }

  /**
   * Returns the type of files and directories. A relative path in the configuration file begins at
   * the file's directory, and elsewhere at the working directory.
   */
  public static ValueType<Path> path() {
    return new ValueType<>(
        Shape.ONE,
        "PATH",
        "a path",
        List.of(),
        (texts, directory) -> absolute(texts.getFirst(), directory),
        value -> List.of(value.toString()));
  }

  /** Returns the type of one of these words, or else the absolute path of a file. */
  public static ValueType<String> wordOrPath(String... words) {
    List<String> choices = List.of(words);
    return new ValueType<>(
        Shape.ONE,
        String.join("|", words) + "|FILE",
        String.join(", ", words) + " or a file",
        choices,
        (texts, directory) ->
            choices.contains(texts.getFirst())
                ? texts.getFirst()
                : absolute(texts.getFirst(), directory).toString(),
        List::of);
  }

  private static Path absolute(String text, Path directory) {
    return directory.resolve(require(!text.isBlank(), text)).toAbsolutePath().normalize();
  }

  /** Returns the type of lists of one element or more. */
  public static <T> ValueType<List<T>> listOf(ValueType<T> element) {
    return new ValueType<>(
        Shape.LIST,
        element.label,
        element.form + ", or a list of such",
        element.choices,
        (texts, directory) ->
            require(!texts.isEmpty(), texts).stream()
                .map(text -> element.reader.apply(List.of(text), directory))
                .toList(),
        values -> values.stream().flatMap(value -> element.writer.apply(value).stream()).toList());
  }

  /** Returns the type of lists whose elements may also stand in one text, with commas between. */
  public static <T> ValueType<List<T>> withCommas(ValueType<T> element) {
    ValueType<List<T>> plain = listOf(element);
    return new ValueType<>(
        Shape.LIST,
        plain.label,
        plain.form,
        plain.choices,
        (texts, directory) ->
            plain.reader.apply(
                texts.stream()
                    .flatMap(text -> Arrays.stream(text.split(",", -1)))
                    .map(String::strip)
                    .toList(),
                directory),
        plain.writer);
  }

  /** Returns the type of maps from names to values. A flag or variable has {@code name=value}. */
  public static <T> ValueType<Map<String, T>> mapTo(ValueType<T> element) {
    return new ValueType<>(
        Shape.MAP,
        "NAME=" + element.label,
        "names, each with " + element.form,
        List.of(),
        (texts, directory) -> {
          Map<String, T> values = new LinkedHashMap<>();
          for (String text : texts) {
            int equals = text.lastIndexOf('=');
            require(equals > 0, text);
            values.put(
                text.substring(0, equals),
                element.reader.apply(List.of(text.substring(equals + 1)), directory));
          }
          return values;
        },
        values ->
            values.entrySet().stream()
                .map(each -> each.getKey() + "=" + element.writer.apply(each.getValue()).getFirst())
                .toList());
  }

  private static <V> V require(boolean holds, V value) {
    if (!holds) {
      throw new IllegalArgumentException("not of this type: " + value);
    }
    return value;
  }

  /**
   * Returns the object that these texts stand for.
   *
   * @param directory the directory at which relative paths begin
   * @throws IllegalArgumentException if the texts do not have this type's {@link #form}
   */
  T read(List<String> texts, Path directory) {
    return reader.apply(texts, directory);
  }

  /** Returns the texts that are shown for the object. They stand for it. */
  List<String> write(T value) {
    return writer.apply(value);
  }

  Shape shape() {
    return shape;
  }

  /** Returns whether the values are true and false, so that a flag alone stands for true. */
  boolean isFlag() {
    return choices.equals(BOOLEANS);
  }

  /** The value's place-holder in the usage of a flag. */
  String label() {
    return label;
  }

  /** The description of the texts that are allowed, which follows "must be". */
  String form() {
    return form;
  }

  /** The texts that are allowed, if there are few. */
  List<String> choices() {
    return choices;
  }

  /**
   * The units of a quantity, which is written as a whole number with one of them, such as {@code
   * 512MiB}. Immutable.
   *
   * @param units the units, from the largest to the smallest
   */
  private record Units(List<Unit> units) {
    static final Units OF_SIZES =
        new Units(
            List.of(
                new Unit("TiB", 1L << 40),
                new Unit("GiB", 1L << 30),
                new Unit("MiB", 1L << 20),
                new Unit("KiB", 1L << 10),
                new Unit("B", 1)));

    /** The units of durations, in milliseconds. */
    static final Units OF_DURATIONS =
        new Units(
            List.of(
                new Unit("d", 86_400_000),
                new Unit("h", 3_600_000),
                new Unit("m", 60_000),
                new Unit("s", 1_000),
                new Unit("ms", 1)));

    private static final Pattern QUANTITY = Pattern.compile("([0-9]{1,18})([A-Za-z]+)");

    /**
     * A unit.
     *
     * @param size the unit's size in the smallest unit
     */
    record Unit(String name, long size) {}

    /**
     * Returns a quantity in the smallest unit.
     *
     * @throws IllegalArgumentException if the text is not a quantity in these units
     */
    long read(String text) {
      Matcher quantity = QUANTITY.matcher(text);
      if (quantity.matches()) {
        long number = Long.parseLong(quantity.group(1));
        for (Unit unit : units) {
          if (unit.name().equals(quantity.group(2)) && number <= Long.MAX_VALUE / unit.size()) {
            return number * unit.size();
          }
        }
      }
      throw new IllegalArgumentException("not a quantity: " + text);
    }

    /** Returns a quantity as text, in the largest unit of which it is a whole number. */
    String write(long quantity) {
      for (Unit unit : units) {
        if (quantity >= unit.size() && quantity % unit.size() == 0) {
          return quantity / unit.size() + unit.name();
        }
      }
      return quantity + units.getLast().name();
    }

    /** Returns the names of the units, from the smallest to the largest. */
    String names() {
      return units.reversed().stream().map(Unit::name).collect(Collectors.joining(", "));
    }
  }
}
