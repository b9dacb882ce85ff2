package io.ottla.security.authentication;

import static io.ottla.fuzz.FuzzInputs.SEPARATOR;
import static io.ottla.fuzz.FuzzInputs.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import io.ottla.fuzz.FuzzInputs;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.http.wire.head.Credentials;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.oidc.JwtAuthenticator;
import io.ottla.security.oidc.ProviderConfig;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import io.ottla.security.token.Secret;
import io.ottla.service.webhook.incoming.SignatureVerifier;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;

/** Fuzzes everything that a client presents to prove its identity. Used by one thread. */
public final class CredentialFuzzTargets {
  private static final Bound BOUND = new Bound(512, 1024);
  private static final long NOW_SECONDS = 1_800_000_000;
  private static final String TOKEN = Secret.random().reveal();
  private static final String SECRET = "c2VjcmV0IG9mIGEgd2ViaG9vaw==";
  private static final String CLAIMS =
      "{'iss':'https://id.example.org','aud':['ottla'],'sub':'ada','exp':1800000600,'nbf':1,'groups':['web'],'org':{'id':1.5}}";

  /** Stands for the combined nonce in the last message of SCRAM. */
  private static final String NONCE = "$";

  private final JWSSigner signer;
  private final JwtAuthenticator provider;
  private final Authenticator tokens = new AnyToken();

  private CredentialFuzzTargets() throws IOException, JOSEException {
    ECKey key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    Path keys =
        Files.writeString(
            Files.createTempFile("keys", ".json"), new JWKSet(key).toPublicJWKSet().toString());
    keys.toFile().deleteOnExit();
    signer = new ECDSASigner(key);
    provider =
        new JwtAuthenticator(
            List.of(
                new ProviderConfig(
                    "https://id.example.org",
                    List.of("ottla"),
                    Optional.of(keys.toString()),
                    List.of(),
                    "groups",
                    Map.of("web", Permissions.parse("read:orders?mine")),
                    RateLimits.NONE,
                    Optional.empty())),
            InstantSource.fixed(Instant.ofEpochSecond(NOW_SECONDS)));
  }

  public static List<FuzzTarget> all() throws IOException, JOSEException {
    var self = new CredentialFuzzTargets();
    String basic = Base64.getEncoder().encodeToString(("me:" + TOKEN).getBytes(UTF_8));
    String header = "{'alg':'ES256','kid':'k1','typ':'at+jwt'}";
    String jwt = self.sign(FuzzInputs.texts(header + SEPARATOR + CLAIMS).getFirst());
    String fullHeader =
        "{'alg':'ES256','jku':'http://a/b','x5u':'http://a','x5c':['AAAA'],'x5t':'AAAA','cty':'a','b64':true,'jwk':"
            + new ECKeyGenerator(Curve.P_256).generate().toPublicJWK()
            + "}";
    return List.of(
        target(
            "authorization", self::authorize, "Bearer " + TOKEN, "Basic " + basic, "bearer " + jwt),
        target(
            "jwt",
            input -> self.authenticate(self.sign(input)),
            header + SEPARATOR + CLAIMS,
            fullHeader + SEPARATOR + CLAIMS),
        target(
            "sasl",
            self::exchange,
            "PLAIN" + SEPARATOR + "\0me\0" + TOKEN,
            "OAUTHBEARER" + SEPARATOR + "n,,\1auth=Bearer " + TOKEN + "\1\1",
            "SCRAM-SHA-256"
                + SEPARATOR
                + "n,,n=me,r=abc"
                + SEPARATOR
                + "c=biws,r="
                + NONCE
                + ",p="
                + "A".repeat(43)
                + "=",
            "SCRAM-SHA-512"
                + SEPARATOR
                + "n,a=b,n=a=2C,r=abc,x=y"
                + SEPARATOR
                + "c=bixhPWIs,r=abc"
                + NONCE
                + ",x=y,p=AAAA"),
        new FuzzTarget(
            "signature",
            BOUND,
            CredentialFuzzTargets::signedRequests,
            CredentialFuzzTargets::verify));
  }

  private static FuzzTarget target(String name, FuzzTarget.Parser parser, String... seeds) {
    return new FuzzTarget(name, BOUND, () -> FuzzInputs.texts(seeds), parser);
  }

  private boolean authorize(byte[] header) {
    RequestHeaders headers =
        TestHeaders.of(Map.of("Authorization", new String(header, ISO_8859_1)));
    var _ = Credentials.isBasic(headers);
    return Credentials.of(headers).filter(this::authenticate).isPresent();
  }

  private boolean authenticate(String credentials) {
    Optional<Principal> principal;
    try {
      principal = tokens.authenticate(credentials).or(() -> provider.authenticate(credentials));
    } catch (ServiceException rejected) {
      return false;
    }
    principal.ifPresent(accepted ->
        require(
            !provider.isAllowedInUrl(accepted) || accepted.permissions().hasOnlyReadGrants(),
            "a token in a URL can only read"));
    return principal.isPresent();
  }

  /**
   * Signs the two parts of the input, a header and claims, so that the signature does not stop the
   * fuzzer.
   */
  private String sign(byte[] input) throws JOSEException {
    List<byte[]> parts = FuzzInputs.split(input, 2);
    String content = Base64URL.encode(parts.get(0)) + "." + Base64URL.encode(parts.get(1));
    return content + "." + signer.sign(new JWSHeader(JWSAlgorithm.ES256), content.getBytes(UTF_8));
  }

  /**
   * The input has three parts: a mechanism and two messages. Returns whether the first message was
   * accepted.
   */
  private boolean exchange(byte[] input) throws InterruptedException {
    List<byte[]> parts = FuzzInputs.split(input, 3);
    // A new chain has no failed attempts, for which it would delay the response.
    var session =
        new SaslSession(
            AuthenticatorChain.of(List.of(tokens, provider), Optional.empty()),
            InetAddress.getLoopbackAddress());
    var _ =
        session.handshake(
            new SaslHandshakeRequestData().setMechanism(new String(parts.get(0), UTF_8)));
    SaslAuthenticateResponseData first;
    try {
      first = session.authenticate(new SaslAuthenticateRequestData().setAuthBytes(parts.get(1)));
    } catch (ServiceException e) {
      require(e.error().code().retriable(), "only a token that was not checked has no response");
      return false;
    }
    if (session.isInProgress()) {
      String nonce =
          new String(first.authBytes(), ISO_8859_1).split(",", -1)[0].substring("r=".length());
      String last =
          new String(parts.get(2), ISO_8859_1)
              .replaceFirst(Pattern.quote(NONCE), Matcher.quoteReplacement(nonce));
      var _ =
          session.authenticate(
              new SaslAuthenticateRequestData().setAuthBytes(last.getBytes(ISO_8859_1)));
      require(session.principal().isEmpty(), "SCRAM fails without the password");
    }
    return first.errorCode() == 0;
  }

  private static List<byte[]> signedRequests() {
    var rawKey = Hashing.hmacSha256(SECRET.getBytes(UTF_8));
    byte[] standard =
        Hashing.hmacSha256(Base64.getDecoder().decode(SECRET))
            .hashString("m." + NOW_SECONDS + ".{}", UTF_8)
            .asBytes();
    String body = SEPARATOR + "{}";
    return FuzzInputs.texts(
        "webhook-id:m\nwebhook-timestamp:"
            + NOW_SECONDS
            + "\nwebhook-signature:v1a,b v1,"
            + Base64.getEncoder().encodeToString(standard)
            + body,
        "x-hub-signature-256:sha256=" + rawKey.hashString("{}", UTF_8) + body,
        "stripe-signature:t="
            + NOW_SECONDS
            + ",v0=a,v1="
            + rawKey.hashString(NOW_SECONDS + ".{}", UTF_8)
            + body,
        "authorization:Bearer " + SECRET + body);
  }

  /**
   * The input has two parts: a header on each line, and the body. Returns whether any method of
   * verification accepts it.
   */
  private static boolean verify(byte[] input) {
    List<byte[]> parts = FuzzInputs.split(input, 2);
    RequestHeaders headers = TestHeaders.of(FuzzInputs.headers(parts.get(0)));
    var request =
        new SignatureVerifier.SignedRequest(
            headers::first, Credentials.of(headers), ByteBuffer.wrap(parts.get(1)));
    var secrets = new IncomingWebhook.Secrets(SECRET, Optional.of("A".repeat(16)), Long.MAX_VALUE);
    boolean isAccepted = false;
    for (Verification method : Verification.values()) {
      var webhook =
          new IncomingWebhook(
              new UUID(1, 2),
              "in",
              "orders",
              method,
              Optional.of(
                  new IncomingWebhook.SignatureFormat("x-signature", IncomingWebhook.Encoding.HEX)),
              secrets,
              300_000,
              IncomingWebhook.Mapping.defaultFor(method),
              /* isBodyHashChosen= */ false);
      isAccepted |= SignatureVerifier.check(webhook, request, NOW_SECONDS * 1000).isEmpty();
    }
    return isAccepted;
  }

  /** Accepts every well-formed token, and has one user for SCRAM. */
  private static final class AnyToken implements Authenticator {
    private static final Principal USER =
        new Principal("me", Permissions.NONE, RateLimits.NONE, "id", Authentication.TOKEN);
    private final ScramVerifier verifier =
        ScramVerifier.of(ScramMechanism.SHA_256, USER.name(), TOKEN);

    @Override
    public Optional<Principal> authenticate(String credentials) {
      return Secret.parse(credentials).filter(secret -> !secret.id().isEmpty()).map(_ -> USER);
    }

    @Override
    public Optional<ScramUser> findScramUser(String name, ScramMechanism mechanism) {
      return name.equals(USER.name()) && mechanism == verifier.mechanism()
          ? Optional.of(new ScramUser(USER, Optional.of(verifier)))
          : Optional.empty();
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }
}
