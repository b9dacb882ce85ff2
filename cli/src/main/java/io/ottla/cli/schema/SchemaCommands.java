package io.ottla.cli.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.Table;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Schema;
import io.ottla.client.admin.SchemaVersion;
import io.ottla.client.admin.Schemas;
import io.ottla.platform.text.Shell;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla schema}. */
@Command(
    name = "schema",
    description = "Manages schemas.",
    mixinStandardHelpOptions = true,
    subcommands = {
      SchemaCommands.SchemaRegister.class,
      SchemaCommands.SchemaCheck.class,
      SchemaCommands.SchemaList.class,
      SchemaCommands.SchemaGet.class,
      SchemaCommands.SchemaCompatibility.class,
      SchemaCommands.SchemaDelete.class,
      SchemaCommands.SchemaImport.class,
      SchemaCommands.SchemaRejections.class
    })
public final class SchemaCommands {
  private static final String SUBJECT_HELP =
      "Subject name. For the values of a topic, it is TOPIC-value.";

  private SchemaCommands() {}

  private static Table table(List<SchemaVersion> versions) {
    Table table = new Table("SUBJECT", "VERSION", "ID", "TYPE");
    for (SchemaVersion version : versions) {
      table.addRow(version.subject(), version.version(), version.id(), version.schema().type());
    }
    return table;
  }

  /** Base class of the subcommands, which selects the cluster's registry. */
  abstract static class SchemaSubcommand extends AdminCommand {
    /** The cluster that a new server creates on first use. */
    private static final String DEFAULT_CLUSTER = "main";

    @Mixin private ClusterOption cluster;

    @Override
    protected final void run(OttlaAdmin admin) {
      runOn(
          admin.schemas(
              Objects.requireNonNullElseGet(cluster.name(), () -> defaultCluster(admin))));
    }

    private static String defaultCluster(OttlaAdmin admin) {
      return ClusterOption.defaultAmong(visibleClusters(admin)).orElse(DEFAULT_CLUSTER);
    }

    /** A token that may only register schemas cannot list clusters. */
    private static List<ClusterDescription> visibleClusters(OttlaAdmin admin) {
      try {
        return admin.listClusters();
      } catch (OttlaException e) {
        if (e.code().equals("forbidden")) {
          return List.of();
        }
        throw e;
      }
    }

    abstract void runOn(Schemas schemas);

    /** A new subject is no error, but its name may be mistyped. */
    void warnIfUnknown(Schemas schemas, String subject) {
      try {
        schemas.versions(subject);
      } catch (OttlaException e) {
        if (!e.code().equals("subject_not_found")) {
          throw e;
        }
        console().printMessage("warning: subject " + subject + " has no versions");
      }
    }
  }

  /** The arguments that name a subject and define a schema. */
  static final class SchemaFile {
    private static final Map<String, String> TYPES_BY_EXTENSION =
        Map.of("avsc", "AVRO", "json", "JSON", "proto", "PROTOBUF");
    private static final Pattern REFERENCE = Pattern.compile("([^=]+)=(.+):(\\d{1,9})");

    @Parameters(index = "0", paramLabel = "SUBJECT", description = SUBJECT_HELP)
    private String subject;

    @Parameters(
        index = "1",
        paramLabel = "FILE",
        description = "File with the schema, or - for standard input.")
    private String path;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description = "avro, json or protobuf. Default: by the extension .avsc, .json or .proto.")
    private @Nullable String type;

    @Option(
        names = "--reference",
        paramLabel = "NAME=SUBJECT:VERSION",
        description = "A registered schema that this one refers to as NAME. Repeatable.")
    private List<String> references = new ArrayList<>();

    Schema read(Console console) {
      String schemaType =
          type != null
              ? type.toUpperCase(Locale.ROOT)
              : TYPES_BY_EXTENSION.get(path.substring(path.lastIndexOf('.') + 1));
      if (schemaType == null || !TYPES_BY_EXTENSION.containsValue(schemaType)) {
        throw CommandFailure.usage("specify --type as avro, json or protobuf");
      }
      try {
        byte[] bytes =
            path.equals("-") ? console.in().readAllBytes() : Files.readAllBytes(Path.of(path));
        String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        return new Schema(
            schemaType, text, references.stream().map(SchemaFile::parseReference).toList());
      } catch (IOException e) {
        throw CommandFailure.usage(path + " is not a readable UTF-8 file");
      }
    }

    private static Schema.Reference parseReference(String text) {
      Matcher parts = REFERENCE.matcher(text);
      if (!parts.matches()) {
        throw CommandFailure.usage("--reference must have the form NAME=SUBJECT:VERSION");
      }
      return new Schema.Reference(parts.group(1), parts.group(2), Integer.parseInt(parts.group(3)));
    }
  }

  @Command(
      name = "register",
      description = {
        "Adds a version to a subject, unless it has the schema.",
        "Stability: stable."
      })
  static final class SchemaRegister extends SchemaSubcommand {
    @Mixin private SchemaFile file;

    @Override
    void runOn(Schemas schemas) {
      Schema schema = file.read(console());
      SchemaVersion version = schemas.register(file.subject, schema);
      print(version.json(), table(List.of(version)));
      if (version.version() == 1 && isOpenObject(schema)) {
        console()
            .printMessage(
                "note: without \"additionalProperties\": false, later versions can add properties"
                    + " only at the level FORWARD: "
                    + commandLine(
                        "schema compatibility " + Shell.quote(file.subject) + " --set FORWARD"));
      }
    }

    private static boolean isOpenObject(Schema schema) {
      return schema.type().equals("JSON")
          && schema.text().contains("\"properties\"")
          && !schema.text().contains("\"additionalProperties\"");
    }
  }

  @Command(
      name = "check",
      description = {"Fails if a schema is incompatible with a subject.", "Stability: stable."})
  static final class SchemaCheck extends SchemaSubcommand {
    @Mixin private SchemaFile file;

    @Override
    void runOn(Schemas schemas) {
      List<String> reasons = schemas.findIncompatibilities(file.subject, file.read(console()));
      warnIfUnknown(schemas, file.subject);
      print(
          jsonList("messages", reasons, JsonObject::quote),
          () -> reasons.forEach(console()::printLine));
      console()
          .printMessage(
              (reasons.isEmpty() ? "compatible with " : "incompatible with ") + file.subject);
      if (!reasons.isEmpty()) {
        markFailed();
      }
    }
  }

  @Command(
      name = "list",
      description = {"Lists the subjects, or the versions of one subject.", "Stability: stable."})
  static final class SchemaList extends SchemaSubcommand {
    @Parameters(arity = "0..1", paramLabel = "SUBJECT", description = SUBJECT_HELP)
    private @Nullable String subject;

    @Override
    void runOn(Schemas schemas) {
      String name = subject;
      List<SchemaVersion> versions =
          name == null
              ? schemas.list()
              : schemas.versions(name).stream()
                  .map(number -> schemas.describe(name, number))
                  .toList();
      print(jsonList("schemas", versions, SchemaVersion::json), table(versions));
    }
  }

  @Command(
      name = "get",
      description = {"Prints a schema.", "Stability: stable."})
  static final class SchemaGet extends SchemaSubcommand {
    @Parameters(index = "0", paramLabel = "SUBJECT", description = SUBJECT_HELP)
    private String subject;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VERSION",
        description = "Version number. Default: the latest.")
    private @Nullable Integer version;

    @Override
    void runOn(Schemas schemas) {
      SchemaVersion found = schemas.describe(subject, version);
      print(found.json(), () -> found.schema().text().lines().forEach(console()::printLine));
    }
  }

  @Command(
      name = "compatibility",
      description = {"Shows or sets the compatibility level.", "Stability: stable."})
  static final class SchemaCompatibility extends SchemaSubcommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "SUBJECT",
        description = "Subject name. Omit it for the default of all subjects.")
    private @Nullable String subject;

    @Option(
        names = "--set",
        paramLabel = "LEVEL",
        description = "none, backward, forward or full. Append _transitive to check all versions.")
    private @Nullable String newLevel;

    @Override
    void runOn(Schemas schemas) {
      if (subject != null) {
        warnIfUnknown(schemas, subject);
      }
      if (newLevel != null) {
        schemas.setCompatibility(subject, newLevel.toUpperCase(Locale.ROOT));
      }
      String level = schemas.compatibility(subject);
      console()
          .printLine(json() ? new JsonObject().put("compatibilityLevel", level).toString() : level);
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a subject or one of its versions.", "Stability: stable."})
  static final class SchemaDelete extends SchemaSubcommand {
    @Parameters(index = "0", paramLabel = "SUBJECT", description = SUBJECT_HELP)
    private String subject;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VERSION",
        description = "Version number.")
    private @Nullable Integer version;

    @Option(names = "--all", description = "Delete the subject with all its versions.")
    private boolean all;

    @Option(
        names = "--permanent",
        description = "Remove what was deleted before. Its events can no longer be decoded.")
    private boolean permanent;

    @Mixin private Confirmation confirmation;

    @Override
    void runOn(Schemas schemas) {
      if (all == (version != null)) {
        throw CommandFailure.usage("specify either VERSION or --all");
      }
      String target = (version == null ? "" : "version " + version + " of ") + "subject " + subject;
      confirm(
          confirmation,
          () -> "delete " + target + (permanent ? ", so that its events cannot be decoded?" : "?"));
      schemas.delete(subject, version, permanent);
      report("deleted " + target);
    }
  }

  @Command(
      name = "import",
      description = {
        "Copies another registry, and keeps its schema ids.",
        "Stability: experimental."
      })
  static final class SchemaImport extends SchemaSubcommand {
    @Parameters(
        paramLabel = "SOURCE",
        description =
            "URL of the other registry. For Basic authentication, set OTTLA_SOURCE_USER_INFO to"
                + " NAME:PASSWORD.")
    private URI source;

    @Option(
        names = "--source-cacert",
        paramLabel = "FILE",
        description = "CA certificates (PEM) to trust for the other registry.")
    private @Nullable Path sourceCertificates;

    @Override
    void runOn(Schemas schemas) {
      int count = schemas.importFrom(sourceAddress().withCertificates(sourceCertificates));
      report("imported %s %s".formatted(count, count == 1 ? "version" : "versions"));
    }

    private ServerAddress sourceAddress() {
      if (source.toString().contains("@")) {
        throw CommandFailure.usage(
            "SOURCE must not contain a password; set OTTLA_SOURCE_USER_INFO instead");
      }
      String userInfo = console().env("OTTLA_SOURCE_USER_INFO");
      String prefix =
          userInfo == null ? "" : URLEncoder.encode(userInfo, UTF_8).replace("+", "%20") + "@";
      try {
        return ServerAddress.of(source.toString().replaceFirst("//", "//" + prefix));
      } catch (IllegalArgumentException e) {
        throw CommandFailure.usage("SOURCE must be a URL such as http://127.0.0.1:8081");
      }
    }
  }

  @Command(
      name = "rejections",
      description = {"Shows why a topic has recently rejected values.", "Stability: experimental."})
  static final class SchemaRejections extends SchemaSubcommand {
    @Parameters(
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    private String topic;

    @Override
    void runOn(Schemas schemas) {
      List<Schemas.Rejection> rejections = schemas.rejections(topic);
      Table table = new Table("REJECTED AT", "PROTOCOL", "PRINCIPAL", "REASON");
      for (Schemas.Rejection rejection : rejections) {
        table.addRow(
            rejection.at(), rejection.protocol(), rejection.principal(), rejection.detail());
      }
      print(jsonList("rejections", rejections, Schemas.Rejection::json), table);
    }
  }
}
