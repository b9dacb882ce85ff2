package io.ottla.storage.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.core.exception.SdkClientException;

/** Tests the S3 client against responses that a working service does not send. */
class S3StoreTest {
  private HttpServer server;
  private S3Store store;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.start();
    store = open("", HangTimeout.DURATION);
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  private S3Store open(String moreParameters, Duration timeout) {
    return open(moreParameters, timeout, () -> AwsBasicCredentials.create("id", "secret"));
  }

  private S3Store open(
      String moreParameters, Duration timeout, AwsCredentialsProvider credentials) {
    var url =
        (BucketUrl.S3)
            BucketUrl.parse(
                "s3://name/prefix?region=auto&endpoint=http://127.0.0.1:"
                    + server.getAddress().getPort()
                    + moreParameters);
    return new S3Store(
        url, new S3Store.Options(Optional.of(credentials), Optional.empty(), timeout));
  }

  private static void sendError(HttpExchange exchange, int status, String code) throws IOException {
    send(exchange, status, "<Error><Code>" + code + "</Code></Error>");
  }

  private static void send(HttpExchange exchange, int status, String xml) throws IOException {
    byte[] body = xml.getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "404, NoSuchBucket, the bucket does not exist",
    "404, Other, did not send an S3 response",
    "403, SignatureDoesNotMatch, the credentials were rejected",
    "403, AccessDenied, s3:ListBucket",
    "403, SecondLevelDomainForbidden, addressing=virtual",
    "301, PermanentRedirect, another region"
  })
  void explainsErrorsThatDoNotMeanAMissingObject(int status, String code, String explanation) {
    server.createContext("/", exchange -> sendError(exchange, status, code));

    assertThatThrownBy(() -> StoredObjects.read(store, "a"))
        .isExactlyInstanceOf(BucketException.class)
        .hasMessageContainingAll("s3://name/prefix", explanation);
  }

  @ParameterizedTest
  @CsvSource({
    "403, AccessDenied",
    "403, InvalidObjectState",
    "400, ExpiredToken",
    "301, PermanentRedirect",
    "503, SlowDown"
  })
  void errorKeepsTheReasonOfTheService(int status, String code) {
    String error = "<Error><Code>" + code + "</Code><Message>its own reason</Message></Error>";
    server.createContext("/", exchange -> send(exchange, status, error));

    assertThatThrownBy(() -> StoredObjects.read(store, "a"))
        .isExactlyInstanceOf(BucketException.class)
        .hasMessageContainingAll("its own reason", code);
  }

  @Test
  void errorKeepsTheReasonOfTheCredentialChain() {
    AwsCredentialsProvider chain =
        AwsCredentialsProviderChain.of(() -> {
          throw SdkClientException.create("the token has expired");
        });

    try (S3Store anonymous = open("", HangTimeout.DURATION, chain)) {
      assertThatThrownBy(() -> anonymous.list(""))
          .hasMessageContainingAll("set AWS_ACCESS_KEY_ID", "the token has expired");
    }
  }

  /** The credential chain loads these by their names. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "sso.auth.SsoProfileCredentialsProviderFactory",
        "ssooidc.SsoOidcProfileTokenProviderFactory",
        "sts.internal.StsWebIdentityCredentialsProviderFactory"
      })
  void credentialProvidersAreOnTheClassPath(String name) {
    assertThatCode(() -> Class.forName("software.amazon.awssdk.services." + name))
        .doesNotThrowAnyException();
  }

  @Test
  void deniedObjectIsMissingOnlyIfTheListingLacksIt() throws IOException {
    server.createContext("/", new FakeS3(Comparator.naturalOrder(), true));
    store.create("ab", new byte[1]);
    server.createContext("/name/prefix/", exchange -> sendError(exchange, 403, "AccessDenied"));

    assertThatThrownBy(() -> store.open("a")).isInstanceOf(NoSuchObjectException.class);
    assertThatThrownBy(() -> store.open("ab")).isExactlyInstanceOf(BucketException.class);
  }

  @Test
  void writeIsRepeatedAfterAConflict() throws IOException {
    server.createContext("/", new FakeS3(Comparator.naturalOrder(), true));
    server.createContext(
        "/name/prefix/a",
        exchange -> {
          server.removeContext(exchange.getHttpContext());
          exchange.getRequestBody().readAllBytes();
          sendError(exchange, 409, "ConditionalRequestConflict");
        });

    assertThat(store.create("a", new byte[1])).isTrue();
  }

  /** SeaweedFS does this in a bucket with versioning. */
  @Test
  void listingThatRepeatsItsStartKeyIsAccepted() throws IOException {
    String entry = "<Contents><Key>prefix/%s</Key><Size>1</Size></Contents>";
    String page =
        "<ListBucketResult>" + entry.formatted("a") + entry.formatted("b") + "</ListBucketResult>";
    server.createContext("/", exchange -> send(exchange, 200, page));

    assertThat(store.list("", "a", 1)).containsExactly(new ObjectInfo("b", 1));
  }

  @Test
  void retryAfterLostResponseRepeatsTheConditionAndTheBody() throws IOException {
    List<String> requests = new CopyOnWriteArrayList<>();
    server.createContext(
        "/name/prefix/a",
        exchange -> {
          var headers = exchange.getRequestHeaders();
          requests.add(
              String.join(
                  " ",
                  headers.getFirst("Expect"),
                  headers.getFirst("If-None-Match"),
                  headers.getFirst("Content-MD5"),
                  new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
          if (requests.size() == 1) {
            exchange.close();
          } else {
            sendError(exchange, 412, "PreconditionFailed");
          }
        });

    assertThat(store.create("a", "abc".getBytes(UTF_8))).isFalse();
    // The digest is from the test suite of RFC 1321.
    assertThat(requests).hasSize(2).containsOnly("100-continue * kAFQmDzST7DWlj99KOF/cg== abc");
  }

  @Test
  void listingOfTooManyDirectoriesEndsWithAnError() {
    AtomicInteger pages = new AtomicInteger();
    server.createContext(
        "/",
        exchange -> {
          int page = pages.incrementAndGet();
          String next =
              page < 20 ? "<NextContinuationToken>" + page + "</NextContinuationToken>" : "";
          String names =
              "<CommonPrefixes><Prefix>prefix/a/</Prefix></CommonPrefixes>".repeat(1_000);
          byte[] body =
              ("<ListBucketResult>" + next + names + "</ListBucketResult>").getBytes(UTF_8);
          try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });

    assertThatThrownBy(() -> store.listDirectories(""))
        .hasMessageContainingAll("s3://name/prefix", "more than 10000 directories");
    assertThat(pages).hasValueLessThan(20);
  }

  static Stream<FakeS3> servicesWithUnusableListings() {
    Comparator<String> orderOfCreation = (_, _) -> 0;
    return Stream.of(
        new FakeS3(Comparator.reverseOrder(), /* supportsStartAfter= */ true),
        new FakeS3(orderOfCreation, /* supportsStartAfter= */ true),
        new FakeS3(Comparator.naturalOrder(), /* supportsStartAfter= */ false));
  }

  @ParameterizedTest
  @MethodSource("servicesWithUnusableListings")
  void serviceWithUnusableListingsIsRefusedBeforeTheFirstWrite(FakeS3 service) {
    server.createContext("/", service);

    assertThatThrownBy(() -> new Bucket(store).create("a", new byte[1]))
        .hasMessageContainingAll("s3://name/prefix", "does not list objects in the order");
    assertThat(service.keys()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("servicesWithUnusableListings")
  void nothingIsDeletedFromAServiceWithUnusableListings(FakeS3 service) throws IOException {
    server.createContext("/", service);
    store.create("a", new byte[1]);

    assertThatThrownBy(() -> new Bucket(store).delete("a"))
        .isInstanceOf(UnsuitableStoreException.class);
    assertThat(service.keys()).hasSize(1);
  }

  /** A second attempt would find the unencrypted object, and take that for success. */
  @Test
  void writeThatWasNotEncryptedIsNotRetried() {
    server.createContext(
        "/", new FakeS3(Comparator.naturalOrder(), /* supportsStartAfter= */ true));

    try (S3Store encrypted = open("&kms_key=alias/a", HangTimeout.DURATION)) {
      assertThatThrownBy(() -> new RetryingStore(encrypted, () -> false).create("a", new byte[1]))
          .hasMessageContaining("did not encrypt");
    }
  }

  @Test
  void probeOfSuitableServiceLeavesNoObjects() throws IOException {
    var service = new FakeS3(Comparator.naturalOrder(), /* supportsStartAfter= */ true);
    server.createContext("/", service);

    new Bucket(store).probe();

    assertThat(service.keys()).isEmpty();
  }

  @Test
  void serviceThatIgnoresTheKmsKeyIsRefusedBeforeTheFirstWrite() {
    var service = new FakeS3(Comparator.naturalOrder(), /* supportsStartAfter= */ true);
    server.createContext("/", service);

    try (Bucket bucket = new Bucket(open("&kms_key=alias/a", HangTimeout.DURATION))) {
      assertThatThrownBy(() -> bucket.create("a", new byte[1]))
          .hasMessageContaining("did not encrypt");
    }
    assertThat(service.keys()).isEmpty();
  }

  /** A restore does not probe, and takes the first listed restore point for the newest one. */
  @Test
  void unsortedListingFailsEvenIfOnlyItsFirstObjectIsWanted() throws IOException {
    server.createContext(
        "/", new FakeS3(Comparator.reverseOrder(), /* supportsStartAfter= */ true));
    store.create("a", new byte[1]);
    store.create("b", new byte[1]);

    assertThatThrownBy(() -> store.list("", "", 1))
        .isExactlyInstanceOf(UnsuitableStoreException.class)
        .hasMessageContaining("does not list objects in the order");
  }

  @Test
  void rejectsTruncatedBodyAndIgnoredRange() {
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 10);
          exchange.getResponseBody().write(new byte[5]);
          exchange.getResponseBody().flush();
          throw new IOException("closes the connection");
        });

    assertThatThrownBy(() -> StoredObjects.read(store, "a"))
        .isExactlyInstanceOf(BucketException.class);
    assertThatThrownBy(() -> store.get("a", 1, 2))
        .hasMessageContaining("received the entire object");
  }

  @Test
  void stalledUploadTimesOutWithoutInterruptingTheCaller() {
    server.createContext("/", exchange -> {});

    try (S3Store shortTimeout = open("", Duration.ofMillis(200))) {
      assertThatThrownBy(() -> shortTimeout.create("a", new byte[1]))
          .isExactlyInstanceOf(BucketException.class);
    }
    assertThat(Thread.interrupted()).isFalse();
  }

  /** The body exceeds the socket buffers, so the client blocks in a write. */
  @Test
  void uploadThatTheServiceStopsReadingTimesOut() {
    server.createContext("/", exchange -> {});

    try (S3Store shortTimeout = open("", Duration.ofMillis(500))) {
      assertThatThrownBy(() -> shortTimeout.create("a", new byte[32 << 20]))
          .isExactlyInstanceOf(BucketException.class)
          .hasMessageContaining("no progress");
    }
  }

  @Test
  void interruptEndsTheWaitForAResponse() {
    Thread caller = Thread.currentThread();
    server.createContext("/", exchange -> caller.interrupt());

    Throwable failure = catchThrowable(() -> StoredObjects.read(store, "a"));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(failure).isInstanceOf(InterruptedIOException.class);
  }

  @Test
  void deletingAnAbsentKeySucceeds() {
    server.createContext("/", exchange -> sendError(exchange, 404, "NoSuchKey"));

    assertThat(catchThrowable(() -> store.delete("a"))).isNull();
  }
}
