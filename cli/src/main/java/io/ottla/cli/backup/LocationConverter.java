package io.ottla.cli.backup;

import io.ottla.storage.bucket.BucketUrl;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a bucket URL or a directory, which it makes absolute. */
final class LocationConverter implements ITypeConverter<BucketUrl> {
  @Override
  public BucketUrl convert(String text) {
    try {
      return BucketUrl.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException("expected " + BucketUrl.SYNTAX);
    }
  }
}
