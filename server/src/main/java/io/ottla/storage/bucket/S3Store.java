package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.utils.AttributeMap;

/**
 * An object store in Amazon S3 or a compatible service. Thread-safe.
 *
 * <p>An object is created by one PUT with {@code If-None-Match: *}, so it has at most 5 GiB. The
 * PUT carries a precomputed {@code Content-MD5}, because several compatible services reject the
 * trailing checksums that the SDK sends by default. The SDK retries transient failures.
 *
 * <p>Even a small PUT sends {@code Expect: 100-continue}. Otherwise MinIO closes the connection of
 * a rejected PUT without saying so, and a few such connections in the pool use up the retries of
 * the next request.
 *
 * <p>Some compatible services do not sort their listings. Each listing is therefore checked, which
 * also protects readers that never {@linkplain Bucket#probe probe} the store.
 */
final class S3Store implements ObjectStore {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_CONNECTIONS = 64;
  private static final int MAX_KEYS_PER_PAGE = 1_000;

  /** The fewest keys that a listing requests, because a single key shows no order. */
  private static final int MIN_CHECKED_KEYS = 32;

  /** Disables the SDK's timeout for an upload, which an {@link UploadWatchdog} replaces. */
  private static final Duration UNLIMITED = Duration.ofDays(365);

  private final BucketUrl.S3 url;
  private final Options options;

  /** Created on first use, because loading the SDK and finding the region would delay startup. */
  private final AtomicReference<S3Client> client = new AtomicReference<>();

  private volatile boolean isClosed;

  /**
   * The client's settings.
   *
   * @param credentials empty for the SDK's default provider chain
   * @param caBundle empty for the JVM's trust store; read when the client is created
   * @param timeout the limit for a request including its retries, and for each read of a response.
   *     An upload may take any time, as long as it does not stop for this long
   */
  record Options(
      Optional<AwsCredentialsProvider> credentials, Optional<CaBundle> caBundle, Duration timeout) {
    static Options defaults() {
      return new Options(Optional.empty(), CaBundle.fromEnvironment(), Duration.ofSeconds(30));
    }
  }

  S3Store(BucketUrl.S3 url, Options options) {
    this.url = url;
    this.options = options;
  }

  /** Returns the SDK's client, which it creates if necessary. */
  private S3Client client() throws BucketException {
    if (client.get() == null && !isClosed) {
      S3Client created = newClient();
      if (!client.compareAndSet(null, created) || isClosed) {
        created.close();
      }
    }
    if (isClosed) {
      throw new BucketException("the client of bucket " + url + " is closed");
    }
    return client.get();
  }

  private S3Client newClient() throws BucketException {
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .maxConnections(MAX_CONNECTIONS)
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(options.timeout());
    if (options.caBundle().isPresent()) {
      TrustManager[] trustManagers = options.caBundle().get().readTrustManagers();
      http.tlsTrustManagersProvider(() -> trustManagers);
    }
    S3ClientBuilder builder =
        S3Client.builder()
            .region(url.region().map(Region::of).orElseGet(this::defaultRegion))
            // With a builder, the SDK closes the client.
            .httpClientBuilder(new WatchedBuilder(http))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                service -> service.chunkedEncodingEnabled(false).expectContinueThresholdInBytes(0L))
            .overrideConfiguration(calls ->
                calls
                    .apiCallTimeout(options.timeout())
                    .retryStrategy(retries -> retries.retryOnException(S3Store::isConflict)));
    url.endpoint()
        .ifPresent(
            endpoint -> builder.endpointOverride(endpoint).forcePathStyle(!url.isVirtualHosted()));
    options.credentials().ifPresent(builder::credentialsProvider);
    return builder.build();
  }

  /** S3 asks for a retry if a request overlaps a conditional write of its key. */
  private static boolean isConflict(Throwable failure) {
    return failure instanceof S3Exception response
        && response.statusCode() == HttpURLConnection.HTTP_CONFLICT;
  }

  private record WatchedBuilder(Apache5HttpClient.Builder http)
      implements SdkHttpClient.Builder<WatchedBuilder> {
    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return new UploadWatchdog.WatchedClient(http.buildWithDefaults(defaults));
    }
  }

  private Region defaultRegion() {
    if (url.endpoint().isEmpty()) {
      return new DefaultAwsRegionProviderChain().getRegion();
    }
    try {
      return new AwsRegionProviderChain(
              new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
          .getRegion();
    } catch (SdkClientException e) {
      return Region.US_EAST_1; // What services without regions expect in signatures.
    }
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    return put(key, content, "*");
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    put(key, content, null);
  }

  private boolean put(String key, Content content, @Nullable String ifNoneMatch)
      throws IOException {
    return call(
        "write " + key,
        () -> {
          PutObjectRequest.Builder request =
              PutObjectRequest.builder()
                  .bucket(url.name())
                  .key(fullKey(key))
                  .ifNoneMatch(ifNoneMatch)
                  .contentMD5(md5(content))
                  .overrideConfiguration(call -> call.apiCallTimeout(UNLIMITED));
          url.kmsKey()
              .ifPresent(
                  id -> request.serverSideEncryption(ServerSideEncryption.AWS_KMS).ssekmsKeyId(id));
          S3Client s3 = client();
          var watchdog = new UploadWatchdog(options.timeout());
          try (var body = new UploadBody(content, watchdog)) {
            RequestBody bytes =
                RequestBody.fromContentProvider(
                    body, content.sizeBytes(), "application/octet-stream");
            PutObjectResponse response = watchdog.run(() -> s3.putObject(request.build(), bytes));
            if (url.kmsKey().isPresent()
                && response.serverSideEncryption() != ServerSideEncryption.AWS_KMS) {
              throw new UnsuitableStoreException(
                  location(), "did not encrypt " + key + " with the KMS key");
            }
            return true;
          } catch (S3Exception e) {
            if (e.statusCode() == HttpURLConnection.HTTP_PRECON_FAILED) {
              return false;
            }
            throw e;
          }
        });
  }

  private static String md5(Content content) throws IOException {
    try (var in = new DigestInputStream(content.open(), MessageDigest.getInstance("MD5"))) {
      in.transferTo(OutputStream.nullOutputStream());
      return Base64.getEncoder().encodeToString(in.getMessageDigest().digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not provide MD5", e);
    }
  }

  @Override
  public InputStream open(String key) throws IOException {
    return call(
        "read " + key,
        () -> {
          var body = getObject(key, null);
          Long lengthBytes = body.response().contentLength();
          if (lengthBytes == null) {
            body.abort();
            throw failure("read " + key, new IOException("the response has no Content-Length"));
          }
          return new Download(key, body, lengthBytes);
        });
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    if (lengthBytes == 0) {
      open(key).close(); // HTTP has no empty ranges.
      return InputStream.nullInputStream();
    }
    String range = positionBytes + "-" + (positionBytes + lengthBytes - 1);
    return call(
        "read " + key,
        () -> {
          var body = getObject(key, "bytes=" + range);
          String received = body.response().contentRange();
          if (received == null ? positionBytes > 0 : !received.startsWith("bytes " + range + "/")) {
            body.abort();
            throw failure(
                "read " + key,
                new IOException(
                    "requested bytes %s, but received %s"
                        .formatted(
                            range, Objects.requireNonNullElse(received, "the entire object"))));
          }
          return new Download(key, body, lengthBytes);
        });
  }

  private ResponseInputStream<GetObjectResponse> getObject(String key, @Nullable String range)
      throws IOException {
    String fullKey = fullKey(key);
    try {
      return client().getObject(request -> request.bucket(url.name()).key(fullKey).range(range));
    } catch (NoSuchKeyException e) {
      throw new NoSuchObjectException(location(), key);
    } catch (S3Exception e) {
      // S3 answers 403 for a missing key too, if s3:ListBucket is limited to a prefix.
      if (e.statusCode() == HttpURLConnection.HTTP_FORBIDDEN
          && list(key, "", 1).stream().noneMatch(object -> object.key().equals(key))) {
        throw new NoSuchObjectException(location(), key);
      }
      throw e;
    }
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    int checkedKeys = Math.max(limit, MIN_CHECKED_KEYS);
    var request = listRequest(prefix).maxKeys(Math.min(checkedKeys, MAX_KEYS_PER_PAGE));
    if (!startAfter.isEmpty()) {
      request.startAfter(url.prefix() + startAfter);
    }
    List<ObjectInfo> objects =
        call(
            "list objects",
            () ->
                client().listObjectsV2Paginator(request.build()).contents().stream()
                    .map(object ->
                        new ObjectInfo(
                            object.key().substring(url.prefix().length()), object.size()))
                    .filter(object -> ObjectKeys.isValid(object.key()))
                    .dropWhile(object -> object.key().equals(startAfter)) // SeaweedFS repeats it.
                    .limit(checkedKeys)
                    .toList());
    requireAscending(startAfter, objects);
    return objects.subList(0, Math.min(limit, objects.size()));
  }

  private void requireAscending(String startAfter, List<ObjectInfo> objects)
      throws BucketException {
    String previous = startAfter;
    for (ObjectInfo object : objects) {
      if (object.key().compareTo(previous) <= 0) {
        throw new UnsuitableStoreException(
            location(),
            "does not list objects in the order of their keys: %s follows %s"
                .formatted(object.key(), previous));
      }
      previous = object.key();
    }
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    ListObjectsV2Request request = listRequest(prefix).delimiter("/").build();
    List<String> names =
        call(
            "list objects",
            () ->
                client().listObjectsV2Paginator(request).commonPrefixes().stream()
                    .map(common ->
                        common
                            .prefix()
                            .substring(request.prefix().length(), common.prefix().length() - 1))
                    .filter(ObjectKeys::isValid)
                    .limit(MAX_DIRECTORIES + 1)
                    .toList());
    return ObjectKeys.sortedDirectories(this, names);
  }

  private ListObjectsV2Request.Builder listRequest(String prefix) {
    return ListObjectsV2Request.builder().bucket(url.name()).prefix(url.prefix() + prefix);
  }

  @Override
  public void delete(String key) throws IOException {
    String fullKey = fullKey(key);
    call(
        "delete " + key,
        () -> {
          try {
            client().deleteObject(request -> request.bucket(url.name()).key(fullKey));
          } catch (NoSuchKeyException e) {
            // Amazon S3 reports success for an absent key, but not every compatible service does.
          }
          return key;
        });
  }

  @Override
  public String location() {
    return url.toString();
  }

  @Override
  public void close() {
    isClosed = true;
    Optional.ofNullable(client.get()).ifPresent(S3Client::close);
  }

  private String fullKey(String key) throws BucketException {
    return url.prefix() + ObjectKeys.requireValid(key);
  }

  private <T> T call(String action, StoreThreads.Task<T> task) throws IOException {
    try {
      return StoreThreads.call(task);
    } catch (RuntimeException e) {
      // Besides SdkException, the SDK throws standard exceptions for a malformed profile or a
      // closed pool.
      throw failure(action, e);
    }
  }

  private BucketException failure(String action, Exception cause) {
    return new BucketException(
        "cannot %s in bucket %s: %s".formatted(action, url, explain(cause)), cause);
  }

  private static String explain(Exception failure) {
    if (failure instanceof S3Exception response) {
      return explainResponse(response);
    }
    String message =
        String.valueOf(
            failure instanceof SdkException sdk ? sdk.rawMessage() : failure.getMessage());
    // The SDK has no types for these failures.
    if (message.startsWith("Unable to load credentials")) {
      return "no credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use an"
          + " AWS profile or role (%s)".formatted(message);
    }
    if (message.startsWith("Unable to load region")) {
      return "the region is unknown; add ?region=REGION to the URL, or set AWS_REGION (%s)"
          .formatted(message);
    }
    if (message.contains("PKIX path building failed")) {
      return "the service's certificate is not from a trusted CA; set %s to a PEM file with its CA (%s)"
          .formatted(CaBundle.VARIABLE, message);
    }
    return message;
  }

  private static String explainResponse(S3Exception response) {
    String code =
        Objects.requireNonNullElse(response.awsErrorDetails().errorCode(), "no error code");
    String reason = response.awsErrorDetails().errorMessage();
    String explanation =
        switch (code) {
          case "NoSuchBucket" -> "the bucket does not exist; create it, or correct the URL";
          case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken" ->
              "the credentials were rejected";
          case "AccessDenied" ->
              "access was denied; the server needs s3:GetObject, s3:PutObject, s3:DeleteObject and"
                  + " s3:ListBucket, and kms:GenerateDataKey and kms:Decrypt on a KMS key";
          case "SecondLevelDomainForbidden", "PathStyleDomainForbidden" ->
              "the service needs the bucket in the host name; add &addressing=virtual to the URL";
          case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
              "the bucket is in another region; set region in the URL";
          case "NotImplemented" ->
              "the service does not support the request; it must support conditional writes"
                  + " (If-None-Match), and SSE-KMS if the URL has a kms_key";
          default ->
              reason == null ? "the endpoint did not send an S3 response" : "the request failed";
        };
    return "%s (status %s, %s%s)"
        .formatted(explanation, response.statusCode(), code, reason == null ? "" : ": " + reason);
  }

  /** Opens the content for each attempt. The SDK leaves it to the provider to close the streams. */
  private static final class UploadBody implements ContentStreamProvider, AutoCloseable {
    private final Content content;
    private final UploadWatchdog watchdog;
    private InputStream current = InputStream.nullInputStream();

    UploadBody(Content content, UploadWatchdog watchdog) {
      this.watchdog = watchdog;
      this.content = content;
    }

    @Override
    public InputStream newStream() {
      try {
        current.close();
        current = watchdog.watch(content.open());
        return current;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() throws IOException {
      current.close();
    }
  }

  private final class Download extends FixedLengthStream {
    private final String key;
    private final ResponseInputStream<GetObjectResponse> body;

    Download(String key, ResponseInputStream<GetObjectResponse> body, long lengthBytes) {
      super(body, lengthBytes, e -> failure("read " + key, e));
      this.key = key;
      this.body = body;
    }

    @Override
    int readSome(byte[] target, int offset, int length) throws IOException {
      try {
        return super.readSome(target, offset, length);
      } catch (SdkException e) {
        throw failure("read " + key, e);
      }
    }

    @Override
    public void close() {
      if (!isComplete()) {
        body.abort(); // Otherwise the HTTP client downloads the rest, to reuse the connection.
      }
      try {
        super.close();
      } catch (IOException | SdkException e) {
        body.abort(); // The bytes that were already read remain valid.
      }
    }
  }
}
