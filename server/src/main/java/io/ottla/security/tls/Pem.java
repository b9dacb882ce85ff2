package io.ottla.security.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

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
  private static final byte[] EC_OID = HexFormat.of().parseHex("06072a8648ce3d0201");

  /** The object identifier 1.2.840.113549.1.1.1, followed by NULL parameters (RFC 8017, A.1). */
  private static final byte[] RSA_OID_AND_NULL =
      HexFormat.of().parseHex("06092a864886f70d0101010500");

  private Pem() {}

  /**
   * Reads all certificates in a file, in order.
   *
   * @throws IOException if the file is unreadable or malformed, or contains no certificate
   */
  public static List<X509Certificate> readCertificates(Path file) throws IOException {
    try {
      List<X509Certificate> certificates =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(file)))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (certificates.isEmpty()) {
        throw new IOException("no certificate found in " + file);
      }
      return certificates;
    } catch (CertificateException e) {
      throw new IOException("cannot parse the certificates in " + file + ": " + e.getMessage(), e);
    }
  }

  /** Encodes certificates as PEM. */
  static String encode(List<Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    for (Certificate certificate : certificates) {
      try {
        text.append(encodeBlock("CERTIFICATE", certificate.getEncoded()));
      } catch (CertificateException e) {
        throw new IllegalStateException(e); // a decoded certificate can always be encoded
      }
    }
    return text.toString();
  }

  /** Encodes a private key as unencrypted PKCS #8 PEM. */
  static String encode(PrivateKey key) {
    return encodeBlock(PRIVATE_KEY, key.getEncoded());
  }

  private static String encodeBlock(String label, byte[] encoded) {
    String lines = Base64.getMimeEncoder(LINE_CHARS, LINE_END).encodeToString(encoded);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }

  /**
   * Reads the first private key in a file. The key must be unencrypted, and in PKCS #8 or one of
   * OpenSSL's traditional formats: EC (RFC 5915) or RSA (RFC 8017).
   *
   * @throws IOException if the file is unreadable or contains no such key
   */
  public static PrivateKey readPrivateKey(Path file) throws IOException {
    String text = Files.readString(file, ISO_8859_1);
    Matcher blocks = BLOCK.matcher(text);
    while (blocks.find()) {
      if (blocks.group(1).endsWith(PRIVATE_KEY)) {
        try {
          return decodeKey(file, toPkcs8(blocks.group(1), blocks.group(2)));
        } catch (IllegalArgumentException | BufferUnderflowException e) {
          throw new IOException(
              ("%s contains a key (\"%s\") that is encrypted, corrupt or in an unsupported"
                      + " format; convert it with: openssl pkcs8 -topk8 -nocrypt -in OLD -out"
                      + " NEW")
                  .formatted(file, blocks.group(1)),
              e);
        }
      }
    }
    throw new IOException("no private key found in " + file);
  }

  /** Converts the key in a PEM block to PKCS #8, the only format that the JDK reads. */
  private static byte[] toPkcs8(String label, String base64) {
    // Decoding fails for an encrypted key, because its headers are not Base64.
    byte[] key = Base64.getDecoder().decode(base64.replaceAll("\\s", ""));
    return switch (label) {
      case PRIVATE_KEY -> key;
      case "EC PRIVATE KEY" -> wrapInPkcs8(derElement(SEQUENCE, EC_OID, curveOf(key)), key);
      case "RSA PRIVATE KEY" -> wrapInPkcs8(derElement(SEQUENCE, RSA_OID_AND_NULL), key);
      default -> throw new IllegalArgumentException(label);
    };
  }

  /** Wraps a key in traditional format in a {@code PrivateKeyInfo} (RFC 5208, section 5). */
  private static byte[] wrapInPkcs8(byte[] algorithm, byte[] key) {
    return derElement(SEQUENCE, VERSION_0, algorithm, derElement(OCTET_STRING, key));
  }

  /**
   * Returns the curve of an EC key, which is its third field, after the version and the private
   * value.
   */
  private static byte[] curveOf(byte[] key) {
    ByteBuffer fields = ByteBuffer.wrap(readDerElement(ByteBuffer.wrap(key), SEQUENCE));
    readDerElement(fields, INTEGER);
    readDerElement(fields, OCTET_STRING);
    return readDerElement(fields, EC_PARAMETERS);
  }

  /**
   * Reads a DER element (X.690) with the given tag and returns its content. Supports lengths below
   * 256 bytes, which is enough for EC keys.
   */
  private static byte[] readDerElement(ByteBuffer der, byte tag) {
    byte actualTag = der.get();
    byte length = der.get();
    if (actualTag != tag || (length < 0 && length != LENGTH_IN_ONE_BYTE)) {
      throw new IllegalArgumentException("not an EC key with a named curve");
    }
    byte[] content = new byte[length < 0 ? Byte.toUnsignedInt(der.get()) : length];
    der.get(content);
    return content;
  }

  /** Encodes a DER element whose content is the concatenation of the parts. */
  private static byte[] derElement(byte tag, byte[]... parts) {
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

  private static PrivateKey decodeKey(Path file, byte[] encoded) throws IOException {
    for (String type : KEY_TYPES) {
      try {
        return KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException e) {
        // Try the next key type.
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot parse the key in " + file + ": " + e.getMessage(), e);
      }
    }
    throw new IOException("the key in " + file + " is not an EC, RSA or EdDSA key");
  }
}
