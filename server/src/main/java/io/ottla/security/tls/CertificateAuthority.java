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
 * An authority of one's own, which vouches for servers and clients. Java's {@code keytool} makes
 * the certificates. One owner at a time.
 *
 * <pre>{@code
 * <directory>/ca.pem            the authority's certificate: clients are given it
 * <directory>/ca-key.pem        its private key: only this directory's owner may read it
 * <directory>/NAME.pem          a certificate, and the authority's
 * <directory>/NAME-key.pem      its private key
 * }</pre>
 */
public final class CertificateAuthority {
  private static final String ALIAS = "ca";
  private static final String CERTIFICATE = "ca.pem";
  private static final String KEY = "ca-key.pem";
  private static final String DAYS_OF_AUTHORITY = "3650";
  private static final String DAYS = "825"; // some systems trust no certificate for longer

  /** The tool runs for half a second, so Java should not prepare for more: this halves its time. */
  private static final List<String> QUICKLY =
      List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC");

  private final Disk disk;
  private final Path directory;

  private CertificateAuthority(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Returns the authority whose files lie in this directory; makes one if there is none. */
  public static CertificateAuthority open(Disk disk, Path directory) throws IOException {
    disk.createDirectories(directory);
    CertificateAuthority authority = new CertificateAuthority(disk, directory);
    if (!disk.exists(directory.resolve(CERTIFICATE))) {
      authority.create();
    }
    return authority;
  }

  /** The file with the authority's certificate. */
  public Path certificate() {
    return directory.resolve(CERTIFICATE);
  }

  private void create() throws IOException {
    try (Store store = new Store()) {
      store.generate(
          ALIAS,
          "CN=Ottla authority " + UUID.randomUUID(),
          DAYS_OF_AUTHORITY,
          List.of("-ext", "bc:critical=ca:true", "-ext", "ku:critical=keyCertSign,cRLSign"));
      write(KEY, Pem.text(store.key(ALIAS)));
      write(CERTIFICATE, Pem.text(store.chain(ALIAS)));
    }
  }

  /**
   * Makes a certificate, also for clients, and its key. Existing ones of that name are replaced.
   *
   * @param name the name of the files, and the subject's common name
   * @param hosts the names and addresses of the server
   * @return the file with the certificate
   */
  public Path issue(String name, List<String> hosts) throws IOException {
    return issue(name, hosts, "serverAuth,clientAuth");
  }

  /**
   * Makes a certificate for a client, and its key. No server can use it. Existing ones of that name
   * are replaced.
   *
   * @param name the name of the files, and of the client
   * @return the file with the certificate
   */
  public Path issueForClient(String name) throws IOException {
    return issue(name, List.of(), "clientAuth");
  }

  private Path issue(String name, List<String> hosts, String uses) throws IOException {
    try (Store store = new Store()) {
      store.add(
          Pem.privateKey(directory.resolve(KEY)), Pem.certificates(directory.resolve(CERTIFICATE)));
      List<String> options = new ArrayList<>(List.of("-signer", ALIAS));
      options.addAll(List.of("-ext", "eku=" + uses));
      if (!hosts.isEmpty()) {
        options.addAll(
            List.of(
                "-ext",
                "san="
                    + hosts.stream()
                        .map(CertificateAuthority::subjectName)
                        .collect(Collectors.joining(","))));
      }
      store.generate("issued", "CN=" + name, DAYS, options);
      write(name + "-key.pem", Pem.text(store.key("issued")));
      write(name + ".pem", Pem.text(store.chain("issued")));
      return directory.resolve(name + ".pem");
    }
  }

  private static String subjectName(String host) {
    return HostNames.literal(host)
        .map(address -> "ip:" + address.getHostAddress())
        .orElse("dns:" + host);
  }

  private void write(String name, String text) throws IOException {
    disk.writeDurably(directory.resolve(name), text.getBytes(UTF_8));
  }

  /** A key store that exists while {@code keytool} works on it. */
  private static final class Store implements AutoCloseable {
    private final Path directory;
    private final Path file;
    private final String password = UUID.randomUUID().toString();

    Store() throws IOException {
      directory = Files.createTempDirectory("ottla-certificates");
      file = directory.resolve("store.p12");
    }

    void add(PrivateKey key, List<X509Certificate> chain) throws IOException {
      try {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
            ALIAS, key, password.toCharArray(), chain.toArray(new X509Certificate[0]));
        try (var out = Files.newOutputStream(file)) {
          store.store(out, password.toCharArray());
        }
      } catch (GeneralSecurityException e) {
        throw new IOException("the authority's key cannot be used: " + e.getMessage(), e);
      }
    }

    void generate(String alias, String subject, String days, List<String> options)
        throws IOException {
      List<String> command =
          new ArrayList<>(
              List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
      command.addAll(QUICKLY);
      command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
      command.addAll(List.of("-alias", alias, "-dname", subject, "-validity", days));
      command.addAll(List.of("-keystore", file.toString(), "-storetype", "PKCS12"));
      command.addAll(List.of("-storepass:env", "OTTLA_STORE_PASSWORD"));
      command.addAll(options);
      ProcessBuilder keytool = new ProcessBuilder(command).redirectErrorStream(true);
      keytool.environment().put("OTTLA_STORE_PASSWORD", password);
      Process running = keytool.start();
      running.getOutputStream().close();
      String said = new String(running.getInputStream().readAllBytes(), UTF_8).strip();
      try {
        if (running.waitFor() != 0) {
          throw new IOException("keytool made no certificate: " + said);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted while keytool made a certificate", e);
      }
    }

    private KeyStore open() throws IOException {
      try {
        return KeyStore.getInstance(file.toFile(), password.toCharArray());
      } catch (GeneralSecurityException e) {
        throw new IOException("what keytool made cannot be read: " + e.getMessage(), e);
      }
    }

    PrivateKey key(String alias) throws IOException {
      try {
        return (PrivateKey) open().getKey(alias, password.toCharArray());
      } catch (GeneralSecurityException e) {
        throw new IOException("the new key cannot be read: " + e.getMessage(), e);
      }
    }

    List<Certificate> chain(String alias) throws IOException {
      try {
        return Arrays.asList(open().getCertificateChain(alias));
      } catch (GeneralSecurityException e) {
        throw new IOException("the new certificate cannot be read: " + e.getMessage(), e);
      }
    }

    @Override
    public void close() throws IOException {
      Files.deleteIfExists(file);
      Files.deleteIfExists(directory);
    }
  }
}
