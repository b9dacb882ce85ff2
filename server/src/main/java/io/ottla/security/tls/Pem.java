package io.ottla.security.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads and writes certificates and private keys in PEM files (RFC 7468). Stateless. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final int LINE_CHARS = 64;
  private static final byte[] LINE_END = {'\n'};
  private static final List<String> KEY_TYPES = List.of("EC", "RSA", "EdDSA");

  private static final byte INTEGER = 0x02;
  private static final byte OCTET_STRING = 0x04;
  private static final byte SEQUENCE = 0x30;
  private static final byte EC_PARAMETERS = (byte) 0xa0;
  private static final byte LENGTH_IN_ONE_BYTE = (byte) 0x81;
  private static final byte[] VERSION_0 = {INTEGER, 1, 0};

  /** The object identifier 1.2.840.10045.2.1 (RFC 5480, 2.1.1). */
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  /** The object identifier 1.2.840.113549.1.1.1, and no parameters (RFC 8017, A.1). */
  private static final byte[] RSA_AND_NULL = HexFormat.of().parseHex("06092a864886f70d0101010500");

  private Pem() {}

  /** Returns the certificates of a file, in its order. Throws if there is none. */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    try {
      List<X509Certificate> certificates =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(file)))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (certificates.isEmpty()) {
        throw new IOException("there is no certificate in " + file);
      }
      return certificates;
    } catch (CertificateException e) {
      throw new IOException("certificates in " + file + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** Returns certificates as the text of a file. */
  static String text(List<Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    for (Certificate certificate : certificates) {
      try {
        text.append(block("CERTIFICATE", certificate.getEncoded()));
      } catch (CertificateException e) {
        throw new IllegalStateException(e); // it was decoded from the same bytes
      }
    }
    return text.toString();
  }

  /** Returns a private key as the text of a file. */
  static String text(PrivateKey key) {
    return block(PRIVATE_KEY, key.getEncoded());
  }

  private static String block(String label, byte[] encoded) {
    String lines = Base64.getMimeEncoder(LINE_CHARS, LINE_END).encodeToString(encoded);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }

  /**
   * Returns the private key of a file. It is without a password, and in PKCS #8 or one of OpenSSL's
   * older forms: EC (RFC 5915) or RSA (RFC 8017).
   */
  public static PrivateKey privateKey(Path file) throws IOException {
    String text = Files.readString(file, US_ASCII);
    Matcher blocks = BLOCK.matcher(text);
    while (blocks.find()) {
      if (blocks.group(1).endsWith(PRIVATE_KEY)) {
        try {
          return key(file, pkcs8(blocks.group(1), blocks.group(2)));
        } catch (IllegalArgumentException | BufferUnderflowException e) {
          throw new IOException(
              ("%s has a key as \"%s\" that has a password, is damaged or is of an unknown form;"
                      + " convert it: openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW")
                  .formatted(file, blocks.group(1)),
              e);
        }
      }
    }
    throw new IOException("there is no private key in " + file);
  }

  /** Returns a block's key in PKCS #8, the only form that Java reads. */
  private static byte[] pkcs8(String label, String base64) {
    // A key with a password has headers, which are no base64.
    byte[] key = Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
    return switch (label) {
      case PRIVATE_KEY -> key;
      case "EC PRIVATE KEY" -> wrapped(element(SEQUENCE, EC, curveOf(key)), key);
      case "RSA PRIVATE KEY" -> wrapped(element(SEQUENCE, RSA_AND_NULL), key);
      default -> throw new IllegalArgumentException(label);
    };
  }

  /** Returns an older form's key with its algorithm before it (RFC 5208, 5). */
  private static byte[] wrapped(byte[] algorithm, byte[] key) {
    return element(SEQUENCE, VERSION_0, algorithm, element(OCTET_STRING, key));
  }

  /** Returns the curve of an EC key: its third field, after the version and the secret. */
  private static byte[] curveOf(byte[] key) {
    ByteBuffer fields = ByteBuffer.wrap(content(ByteBuffer.wrap(key), SEQUENCE));
    content(fields, INTEGER);
    content(fields, OCTET_STRING);
    return content(fields, EC_PARAMETERS);
  }

  /** Reads an element of DER (X.690) with this tag and less than 256 bytes, as EC keys have. */
  private static byte[] content(ByteBuffer der, byte tag) {
    byte found = der.get();
    byte length = der.get();
    if (found != tag || (length < 0 && length != LENGTH_IN_ONE_BYTE)) {
      throw new IllegalArgumentException("not an EC key with a named curve");
    }
    byte[] content = new byte[length < 0 ? Byte.toUnsignedInt(der.get()) : length];
    der.get(content);
    return content;
  }

  /** Returns an element of DER whose content is these parts. */
  private static byte[] element(byte tag, byte[]... parts) {
    int length = Stream.of(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream der = new ByteArrayOutputStream();
    der.write(tag);
    if (length > 0xff) {
      der.write(LENGTH_IN_ONE_BYTE + 1);
      der.write(length >> Byte.SIZE);
    } else if (length > Byte.MAX_VALUE) {
      der.write(LENGTH_IN_ONE_BYTE);
    }
    der.write(length);
    Stream.of(parts).forEach(der::writeBytes);
    return der.toByteArray();
  }

  private static PrivateKey key(Path file, byte[] encoded) throws IOException {
    for (String type : KEY_TYPES) {
      try {
        return KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException e) {
        // It is a key of another type.
      } catch (GeneralSecurityException e) {
        throw new IOException("the key in " + file + " cannot be read: " + e.getMessage(), e);
      }
    }
    throw new IOException(file + " has a key that is neither EC, RSA nor EdDSA");
  }
}
