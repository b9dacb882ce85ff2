package io.ottla.cli.token;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./ottla certs}. */
@Command(
    name = "certs",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    version = "ottla ${sys:ottla.version}",
    usageHelpAutoWidth = true,
    description = {
      "Makes a certificate and its key, from an authority of your own that is made with the first.",
      "For trying out TLS, and for your own machines: clients trust ca.pem (--cacert).",
      "A server with --tls-client-ca ca.pem knows clients by theirs."
    })
public final class CertsCommand implements Callable<Integer> {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,59}");
  private static final String SERVER = "server";

  private final Console console;

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      defaultValue = SERVER,
      description = "The name of the files, and of who shows the certificate. Default: server.")
  private String name;

  @Option(
      names = "--client",
      description = "Makes it for a client, who is called NAME; no server can use it.")
  private boolean isForClient;

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = {
        "A name or address under which the server is reached; may be repeated.",
        "Kafka's clients are sent to the first one.",
        "Default: this machine's name and addresses, and localhost."
      })
  private @Nullable List<String> hosts;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      defaultValue = "ottla-certs",
      description = "Where the files lie. Default: ./ottla-certs.")
  private Path directory;

  /** A command that writes to that console. */
  public CertsCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    if (!NAME.matcher(name).matches() || name.equals("ca") || name.endsWith("-key")) {
      throw CommandFailure.usage("not a name for a certificate: " + name);
    }
    if (isForClient && (name.equals(SERVER) || hosts != null)) {
      throw CommandFailure.usage(
          "--client needs a NAME other than server, and no --host: ./ottla certs --client shop");
    }
    CertificateAuthority authority = CertificateAuthority.open(new SystemDisk(), directory);
    Path certificate =
        isForClient
            ? authority.issueForClient(name)
            : authority.issue(name, hosts == null ? HostNames.ofLocalHost().all() : hosts);
    console.line("certificate  " + certificate);
    console.line("key          " + directory.resolve(name + "-key.pem"));
    console.line("authority    " + authority.certificate());
    console.flush();
    return ExitCode.OK;
  }
}
