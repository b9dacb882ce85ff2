package io.ottla.cli.terminal;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses an enum option case-insensitively, and lists the constants in lower case for shell
 * completion and error messages. Immutable.
 */
public abstract class LowerCaseEnumConverter<E extends Enum<E>>
    implements ITypeConverter<E>, Iterable<String> {
  private final E[] constants;

  /** Creates a converter that accepts every constant of the enum. */
  protected LowerCaseEnumConverter(Class<E> type) {
    this.constants = type.getEnumConstants();
  }

  private static String lowerCaseName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private List<String> names() {
    return Arrays.stream(constants).map(LowerCaseEnumConverter::lowerCaseName).toList();
  }

  @Override
  public E convert(String text) {
    for (E constant : constants) {
      if (lowerCaseName(constant).equals(text.toLowerCase(Locale.ROOT))) {
        return constant;
      }
    }
    throw new TypeConversionException("'" + text + "' is not one of " + String.join(", ", names()));
  }

  @Override
  public Iterator<String> iterator() {
    return names().iterator();
  }
}
