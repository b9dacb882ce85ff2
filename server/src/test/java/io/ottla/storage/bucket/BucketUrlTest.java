package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BucketUrlTest {
  @ParameterizedTest
  @CsvSource({
    "s3://name, s3://name",
    "s3://name/, s3://name",
    "s3://name/a/b/, s3://name/a/b",
    "s3://name?region=auto&endpoint=http%3A%2F%2Fh:9, s3://name?endpoint=http://h:9&region=auto",
    "s3://name?addressing=virtual&endpoint=https://h,"
        + " s3://name?endpoint=https://h&addressing=virtual",
    "s3://name?kms_key=arn:aws:kms:r:1:key/a-b, s3://name?kms_key=arn:aws:kms:r:1:key/a-b",
    "../b, /b",
    "/b/12:00, /b/12:00"
  })
  void normalizesLocations(String text, String normalized) {
    BucketUrl url = BucketUrl.parse(text, Path.of("/a"));

    assertThat(url).hasToString(normalized).isEqualTo(BucketUrl.parse(normalized));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "s3://",
        "s3:/name",
        "s3//name",
        "S3://name",
        " s3://name",
        "gs://name",
        "https://host/name",
        "s3://id:secret@name",
        "s3://name/../a",
        "s3://name?regoin=a",
        "s3://name?region=a&region=b",
        "s3://name?endpoint=host:9",
        "s3://name?endpoint=http://host/%26region=a",
        "s3://name?kms_key=",
        "s3://name?kms_key=a%26endpoint=http://host",
        "s3://name?addressing=other&endpoint=http://host",
        "s3://name?ca=/etc/shadow",
        "s3://name?endpoint=http://id:secret@host"
      })
  void rejectsMistakesWithoutRepeatingSecrets(String text) {
    assertThatThrownBy(() -> BucketUrl.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("a bucket must be " + BucketUrl.SYNTAX);
  }

  /** The SDK would use path style for these without an error. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3://name?addressing=virtual",
        "s3://name?addressing=virtual&endpoint=https://10.0.0.1:9000",
        "s3://name?addressing=virtual&endpoint=https://[::1]",
        "s3://na.me?addressing=virtual&endpoint=https://host",
        "s3://na_me?addressing=virtual&endpoint=https://host",
        "s3://name-?addressing=virtual&endpoint=https://host"
      })
  void rejectsVirtualAddressingThatGivesNoHostName(String text) {
    assertThatThrownBy(() -> BucketUrl.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("an endpoint with a host name");
  }
}
