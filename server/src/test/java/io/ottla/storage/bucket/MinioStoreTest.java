package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

/**
 * Runs the contract against the MinIO server that {@code qa/checks/bucket} starts, with the
 * credentials and the CA in the environment.
 */
@Tag("soak")
@EnabledIfSystemProperty(named = "ottla.s3.endpoint", matches = ".+")
class MinioStoreTest extends ObjectStoreContract {
  @Override
  ObjectStore newStore() {
    return url("ottla").open();
  }

  private static BucketUrl.S3 url(String name) {
    return (BucketUrl.S3)
        BucketUrl.parse(
            "s3://%s/%s?endpoint=%s"
                .formatted(name, UUID.randomUUID(), System.getProperty("ottla.s3.endpoint")));
  }

  @Test
  void missingBucketIsNotAMissingObject() {
    try (ObjectStore missing = url("missing").open()) {
      assertThatThrownBy(() -> StoredObjects.read(missing, "a"))
          .isExactlyInstanceOf(BucketException.class)
          .hasMessageContaining("the bucket does not exist");
    }
  }

  @Test
  void objectsAreEncryptedWithTheNamedKeyAndReadWithoutIt() throws IOException {
    BucketUrl url = url("ottla");
    try (Bucket unknownKey = Bucket.open(BucketUrl.parse(url + "&kms_key=unknown"));
        Bucket writer = Bucket.open(BucketUrl.parse(url + "&kms_key=backups"));
        Bucket reader = Bucket.open(url)) {
      assertThatThrownBy(unknownKey::probe).hasMessageContaining("kms:KeyNotFound");
      writer.create("a", new byte[] {1, 2, 3});

      assertThat(reader.get("a", 1, 2)).containsExactly(2, 3);
      assertThat(reader.list("")).containsExactly(new ObjectInfo("a", 3));
    }
  }

  @Test
  void explainsWrongCredentials() {
    var options =
        new S3Store.Options(
            Optional.of(() -> AwsBasicCredentials.create("wrong", "wrong")),
            CaBundle.fromEnvironment(),
            HangTimeout.DURATION);
    try (Bucket bucket = new Bucket(new S3Store(url("ottla"), options))) {
      assertThatThrownBy(bucket::probe).hasMessageContaining("the credentials were rejected");
    }
  }
}
