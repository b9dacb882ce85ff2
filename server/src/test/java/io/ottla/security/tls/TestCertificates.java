package io.ottla.security.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.platform.disk.SystemDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.auth.x500.X500Principal;

/**
 * Writes the same files as a {@link CertificateAuthority}, but without running {@code keytool},
 * which takes a second of CPU time per certificate. The format is that of RFC 5280, section 4.1.
 * Thread-safe.
 */
public final class TestCertificates {
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int UTC_TIME = 0x17;
  private static final int SEQUENCE = 0x30;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int EXTENSIONS = 0xa3;

  // Complete DER elements, in hexadecimal.
  private static final String VERSION_3 = "a003020102";
  private static final String ECDSA_WITH_SHA256 = "300a06082a8648ce3d040302";
  private static final String CRITICAL_IS_CA = "300f0603551d130101ff040530030101ff";
  private static final String EXTENDED_KEY_USAGE = "0603551d25";
  private static final String SUBJECT_ALTERNATIVE_NAME = "0603551d11";
  private static final String SERVER_AUTH = "06082b06010505070301";
  private static final String CLIENT_AUTH = "06082b06010505070302";

  private static final Duration VALIDITY = Duration.ofDays(825);

  /** The same for all certificates, so that each may replace any other. */
  private static final Instant VALID_FROM = Instant.parse("2020-01-01T00:00:00Z");

  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final AtomicLong SERIAL_NUMBERS = new AtomicLong();

  private TestCertificates() {}

  /**
   * Creates a new authority with two certificates: {@code server.pem} for localhost and {@code
   * shop.pem} for a client.
   */
  public static CertificateAuthority copyTo(Path directory) throws IOException {
    CertificateAuthority authority = createAuthority(directory);
    issue(authority, "server", List.of("localhost", "127.0.0.1"));
    issueForClient(authority, "shop");
    return authority;
  }

  /** Creates a new authority that has issued no certificate. */
  public static CertificateAuthority createAuthority(Path directory) throws IOException {
    Files.createDirectories(directory);
    var name = new X500Principal("CN=Test authority " + SERIAL_NUMBERS.incrementAndGet());
    KeyPair keys = generateKeys();
    Certificate own = sign(name, keys.getPrivate(), name, keys.getPublic(), hex(CRITICAL_IS_CA));
    write(directory, "ca", keys, List.of(own));
    return CertificateAuthority.open(new SystemDisk(), directory);
  }

  /** Like {@link CertificateAuthority#issue}. */
  public static Path issue(CertificateAuthority authority, String name, List<String> hosts)
      throws IOException {
    byte[][] names = hosts.stream().map(TestCertificates::generalName).toArray(byte[][]::new);
    return issueWith(
        authority,
        name,
        extension(EXTENDED_KEY_USAGE, hex(SERVER_AUTH), hex(CLIENT_AUTH)),
        hosts.isEmpty() ? new byte[0] : extension(SUBJECT_ALTERNATIVE_NAME, names));
  }

  /** Like {@link CertificateAuthority#issueForClient}. */
  public static Path issueForClient(CertificateAuthority authority, String name)
      throws IOException {
    return issueWith(authority, name, extension(EXTENDED_KEY_USAGE, hex(CLIENT_AUTH)));
  }

  private static Path issueWith(CertificateAuthority authority, String name, byte[]... extensions)
      throws IOException {
    Path directory = authority.certificate().getParent();
    X509Certificate issuer = Pem.readCertificates(authority.certificate()).getFirst();
    KeyPair keys = generateKeys();
    Certificate issued =
        sign(
            issuer.getSubjectX500Principal(),
            Pem.readPrivateKey(directory.resolve("ca-key.pem")),
            new X500Principal("CN=" + name),
            keys.getPublic(),
            extensions);
    return write(directory, name, keys, List.of(issued, issuer));
  }

  private static Path write(Path directory, String name, KeyPair keys, List<Certificate> chain)
      throws IOException {
    SystemDisk disk = new SystemDisk();
    Path file = directory.resolve(name + ".pem");
    disk.writeDurably(
        directory.resolve(name + "-key.pem"), Pem.encode(keys.getPrivate()).getBytes(US_ASCII));
    disk.writeDurably(file, Pem.encode(chain).getBytes(US_ASCII));
    return file;
  }

  private static KeyPair generateKeys() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Certificate sign(
      X500Principal issuer,
      PrivateKey issuerKey,
      X500Principal subject,
      PublicKey subjectKey,
      byte[]... extensions) {
    byte[] content =
        der(
            SEQUENCE,
            hex(VERSION_3),
            der(INTEGER, BigInteger.valueOf(SERIAL_NUMBERS.incrementAndGet()).toByteArray()),
            hex(ECDSA_WITH_SHA256),
            issuer.getEncoded(),
            der(SEQUENCE, time(VALID_FROM), time(Instant.now().plus(VALIDITY))),
            subject.getEncoded(),
            subjectKey.getEncoded(),
            der(EXTENSIONS, der(SEQUENCE, extensions)));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(issuerKey);
      signature.update(content);
      byte[] unusedBits = {0};
      byte[] certificate =
          der(
              SEQUENCE,
              content,
              hex(ECDSA_WITH_SHA256),
              der(BIT_STRING, unusedBits, signature.sign()));
      return CertificateFactory.getInstance("X.509")
          .generateCertificate(new ByteArrayInputStream(certificate));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns an extension whose value is a sequence. */
  private static byte[] extension(String id, byte[]... values) {
    return der(SEQUENCE, hex(id), der(OCTET_STRING, der(SEQUENCE, values)));
  }

  private static byte[] generalName(String host) {
    return HostNames.parseIpLiteral(host)
        .map(InetAddress::getAddress)
        .map(address -> der(IP_ADDRESS, address))
        .orElseGet(() -> der(DNS_NAME, host.getBytes(US_ASCII)));
  }

  private static byte[] time(Instant time) {
    return der(UTC_TIME, TIME_FORMAT.format(time).getBytes(US_ASCII));
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  /** Encodes an element of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    if (content.size() > 0xff) {
      element.write(0x82); // two length bytes follow
      element.write(content.size() >> 8);
    } else if (content.size() > 0x7f) {
      element.write(0x81);
    }
    element.write(content.size());
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }
}
