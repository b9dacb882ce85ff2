package io.ottla.benchmarks.load;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads an option that must be at least 1, as a benchmark would measure nothing otherwise. */
public final class PositiveCount implements ITypeConverter<Integer> {
  @Override
  public Integer convert(String text) {
    if (!text.matches("[1-9][0-9]{0,8}")) {
      throw new TypeConversionException("'" + text + "' is no whole number from 1 to 999999999");
    }
    return Integer.valueOf(text);
  }
}
