package io.ottla.security.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A private certificate authority (CA) that issues server and client certificates by running the
 * JDK's {@code keytool}. Not thread-safe.
 *
 * <pre>{@code
 * <directory>/ca.pem            the CA certificate, to be distributed to clients
 * <directory>/ca-key.pem        its private key, readable only by the directory's owner
 * <directory>/NAME.pem          an issued certificate, followed by the CA certificate
 * <directory>/NAME-key.pem      its private key
 * }</pre>
 */
public final class CertificateAuthority {
  private static final String CA_ALIAS = "ca";
  private static final String CA_CERTIFICATE_FILE = "ca.pem";
  private static final String CA_KEY_FILE = "ca-key.pem";
  private static final String CA_VALIDITY_DAYS = "3650";
  private static final String VALIDITY_DAYS = "825"; // the maximum that some systems accept

  /**
   * JVM options for a short-lived process. They halve the run time of {@code keytool}, which is
   * about half a second.
   */
  private static final List<String> FAST_STARTUP_OPTIONS =
      List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC");

  private final Disk disk;
  private final Path directory;

  private CertificateAuthority(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Opens the CA in the given directory, creating it if it does not exist. */
  public static CertificateAuthority open(Disk disk, Path directory) throws IOException {
    disk.createDirectories(directory);
    CertificateAuthority authority = new CertificateAuthority(disk, directory);
    if (!disk.exists(directory.resolve(CA_CERTIFICATE_FILE))) {
      authority.create();
    }
    return authority;
  }

  /** Returns the path of the CA certificate. */
  public Path certificate() {
    return directory.resolve(CA_CERTIFICATE_FILE);
  }

  private void create() throws IOException {
    try (TemporaryKeyStore store = new TemporaryKeyStore()) {
      store.generateKeyPair(
          CA_ALIAS,
          "CN=Ottla authority " + UUID.randomUUID(),
          CA_VALIDITY_DAYS,
          List.of("-ext", "bc:critical=ca:true", "-ext", "ku:critical=keyCertSign,cRLSign"));
      write(CA_KEY_FILE, Pem.encode(store.key(CA_ALIAS)));
      write(CA_CERTIFICATE_FILE, Pem.encode(store.chain(CA_ALIAS)));
    }
  }

  /**
   * Issues a certificate and key for both server and client authentication. Overwrites existing
   * files of the same name.
   *
   * @param name the base name of the files, and the subject's common name
   * @param hosts the server's DNS names and IP addresses
   * @return the path of the certificate
   */
  public Path issue(String name, List<String> hosts) throws IOException {
    return issue(name, hosts, "serverAuth,clientAuth");
  }

  /**
   * Issues a certificate and key for client authentication only. Overwrites existing files of the
   * same name.
   *
   * @param name the base name of the files, and the subject's common name
   * @return the path of the certificate
   */
  public Path issueForClient(String name) throws IOException {
    return issue(name, List.of(), "clientAuth");
  }

  private Path issue(String name, List<String> hosts, String extendedKeyUsage) throws IOException {
    try (TemporaryKeyStore store = new TemporaryKeyStore()) {
      store.importCaKey(
          Pem.readPrivateKey(directory.resolve(CA_KEY_FILE)),
          Pem.readCertificates(directory.resolve(CA_CERTIFICATE_FILE)));
      List<String> options = new ArrayList<>(List.of("-signer", CA_ALIAS));
      options.addAll(List.of("-ext", "eku=" + extendedKeyUsage));
      if (!hosts.isEmpty()) {
        options.addAll(
            List.of(
                "-ext",
                "san="
                    + hosts.stream()
                        .map(CertificateAuthority::subjectAlternativeName)
                        .collect(Collectors.joining(","))));
      }
      store.generateKeyPair("issued", "CN=" + name, VALIDITY_DAYS, options);
      write(name + "-key.pem", Pem.encode(store.key("issued")));
      write(name + ".pem", Pem.encode(store.chain("issued")));
      return directory.resolve(name + ".pem");
    }
  }

  private static String subjectAlternativeName(String host) {
    return HostNames.parseIpLiteral(host)
        .map(address -> "ip:" + address.getHostAddress())
        .orElse("dns:" + host);
  }

  private void write(String name, String text) throws IOException {
    disk.writeDurably(directory.resolve(name), text.getBytes(UTF_8));
  }

  /** A PKCS #12 key store for exchanging keys with {@code keytool}. It is deleted on close. */
  private static final class TemporaryKeyStore implements AutoCloseable {
    private final Path directory;
    private final Path file;
    private final String password = UUID.randomUUID().toString();

    TemporaryKeyStore() throws IOException {
      directory = Files.createTempDirectory("ottla-certificates");
      file = directory.resolve("store.p12");
    }

    void importCaKey(PrivateKey key, List<X509Certificate> chain) throws IOException {
      try {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
            CA_ALIAS, key, password.toCharArray(), chain.toArray(new X509Certificate[0]));
        try (var out = Files.newOutputStream(file)) {
          store.store(out, password.toCharArray());
        }
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot use the CA's private key: " + e.getMessage(), e);
      }
    }

    void generateKeyPair(String alias, String subject, String validityDays, List<String> options)
        throws IOException {
      List<String> command =
          new ArrayList<>(
              List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
      command.addAll(FAST_STARTUP_OPTIONS);
      command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
      command.addAll(List.of("-alias", alias, "-dname", subject, "-validity", validityDays));
      command.addAll(List.of("-keystore", file.toString(), "-storetype", "PKCS12"));
      command.addAll(List.of("-storepass:env", "OTTLA_STORE_PASSWORD"));
      command.addAll(options);
      ProcessBuilder keytool = new ProcessBuilder(command).redirectErrorStream(true);
      keytool.environment().put("OTTLA_STORE_PASSWORD", password);
      Process process = keytool.start();
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
      try {
        if (process.waitFor() != 0) {
          throw new IOException("keytool failed to create a certificate: " + output);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted while waiting for keytool", e);
      }
    }

    private KeyStore open() throws IOException {
      try {
        return KeyStore.getInstance(file.toFile(), password.toCharArray());
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot read the key store written by keytool: " + e.getMessage(), e);
      }
    }

    PrivateKey key(String alias) throws IOException {
      try {
        return (PrivateKey) open().getKey(alias, password.toCharArray());
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot read the generated key: " + e.getMessage(), e);
      }
    }

    List<Certificate> chain(String alias) throws IOException {
      try {
        return Arrays.asList(open().getCertificateChain(alias));
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot read the generated certificate: " + e.getMessage(), e);
      }
    }

    @Override
    public void close() throws IOException {
      Files.deleteIfExists(file);
      Files.deleteIfExists(directory);
    }
  }
}
