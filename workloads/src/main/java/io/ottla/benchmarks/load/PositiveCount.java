package io.ottla.benchmarks.load;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converter for count options that must be at least 1 for a benchmark to measure anything. */
public final class PositiveCount implements ITypeConverter<Integer> {
  @Override
  public Integer convert(String text) {
    if (!text.matches("[1-9][0-9]{0,8}")) {
      throw new TypeConversionException("'" + text + "' is not an integer from 1 to 999999999");
    }
    return Integer.valueOf(text);
  }
}
