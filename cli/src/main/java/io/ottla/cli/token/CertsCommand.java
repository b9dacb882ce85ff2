package io.ottla.cli.token;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./ottla certs} command: issues TLS certificates from a private CA. */
@Command(
    name = "certs",
    description = {
      "Issues a certificate and key from the private CA in a directory.",
      "Intended for testing TLS and for your own machines. Clients must trust ca.pem (--cacert).",
      "A server started with --tls-client-ca ca.pem authenticates clients by certificate.",
      "Stability: stable."
    })
public final class CertsCommand extends ConsoleCommand {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,59}");
  private static final String SERVER = "server";

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      defaultValue = SERVER,
      description = "Certificate subject, also used for the file names. Default: server.")
  private String name;

  @Option(
      names = "--client",
      description = "Issue a client certificate for NAME. It cannot be used by a server.")
  private boolean isForClient;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = {
        "Host name or IP address of the server; may be repeated.",
        "The first one is advertised to Kafka clients.",
        "Default: this machine's name and addresses, and localhost."
      })
  private @Nullable List<String> hosts;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      defaultValue = "ottla-certs",
      description = "Output directory. Default: ./ottla-certs.")
  private Path directory;

  @Option(names = "--create-ca", description = "Create the CA if the directory has none.")
  private boolean mayCreateAuthority;

  @Override
  public Integer call() throws IOException {
    if (!NAME.matcher(name).matches() || name.equals("ca") || name.endsWith("-key")) {
      throw CommandFailure.usage("invalid certificate name: " + name);
    }
    if (isForClient && (name.equals(SERVER) || hosts != null)) {
      throw CommandFailure.usage(
          "--client requires a NAME other than server and cannot be used with --host; example:"
              + " ./ottla certs --client shop");
    }
    owners().checkWithDirectory(directory.resolve(name + "-key.pem"));
    if (!mayCreateAuthority && !Files.exists(directory.resolve("ca.pem"))) {
      throw CommandFailure.failed(
          directory.toAbsolutePath()
              + " has no CA. To renew or add a certificate, give the directory of your CA with"
              + " --dir. For a new CA, which no client or node trusts yet, add --create-ca.");
    }
    if (Files.exists(directory.resolve("ca.pem"))
        && !Files.exists(directory.resolve("ca-key.pem"))) {
      throw CommandFailure.failed(
          directory.toAbsolutePath()
              + " has the certificate of a CA, but not its ca-key.pem. Run this command where the"
              + " CA was created, or create another CA in an empty directory.");
    }
    CertificateAuthority authority = CertificateAuthority.open(new SystemDisk(), directory);
    Path certificate =
        isForClient
            ? authority.issueForClient(name)
            : authority.issue(name, hosts == null ? HostNames.ofLocalHost().all() : hosts);
    console().printLine("certificate  " + certificate);
    console().printLine("key          " + directory.resolve(name + "-key.pem"));
    console().printLine("authority    " + authority.certificate());

    return ExitCode.OK;
  }
}
