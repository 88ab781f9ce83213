using Barnabas.Configuration;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>Reads the configuration files that other Kafka images find by their paths.</summary>
internal static class MountedFiles
{
    public const string BitnamiDirectory = "/opt/bitnami/kafka/config/";
    private const string DirectoryVariable = "KAFKA_MOUNTED_CONF_DIR";

    // The startup scripts list here the files that they have generated from the variables. Reading them would apply those variables twice.
    private const string GeneratedVariable = "BARNABAS_GENERATED_FILES";

    private static readonly string[] OtherPaths =
    [
        "/etc/kafka/docker/server.properties",
        "/etc/kafka/kafka.properties",
        "/etc/kafka/server.properties",
        "/opt/kafka/config/server.properties",
        "/opt/kafka/config/kraft/server.properties",
    ];

    /// <summary>Loads the first <c>server.properties</c> that the user supplied, and selects Bitnami's JAAS file.</summary>
    public static void Apply(ContainerSetup setup)
    {
        var host = setup.Host;
        setup.Take(DirectoryVariable);
        var generated = host.Variables.GetValueOrDefault(GeneratedVariable, "").Split(',');
        var files = BitnamiPaths(host, "server.properties")
            .Prepend("/mnt/shared/config/server.properties")
            .Concat(OtherPaths)
            .Where(path => host.Exists(path))
            .GroupBy(host.ReadProperties)
            .Where(links => !links.Any(generated.Contains))
            .Select(links => (Path: links.First(), Properties: PropertiesFile.Parse(links.Key)))
            .Where(file => file.Properties.Count > 0 && !ShippedProperties.IsUnchanged(file.Properties))
            .ToList();
        if (files is [var first, ..])
        {
            foreach (var (key, value) in StateDirectory.OfImage.Expand(ShippedProperties.AsZooKeeperEra(first.Properties) ?? first.Properties))
                setup.Properties[key] = value;

            // A mounted copy of Kafka's config directory also has the example in kraft/.
            var example = first.Path.Replace("/server.", "/kraft/server.", StringComparison.Ordinal);
            ContainerSettings.Reject(
                files.Skip(1).Select(file => file.Path).Where(path => path != example),
                $"Only one properties file can be read, and {first.Path} takes precedence"
            );
        }

        const string Login = JvmSecurityProperties.LoginConfig;
        if ((setup.Jvm.PathOf(Login) is { } named ? Relocate(host, named) : FindBitnami(host, "kafka_jaas.conf")) is { } login)
            setup.Jvm = setup.Jvm.With(new JvmProperty(Login, login, "the mounted configuration"));
        else if (setup.Jvm.PathOf(Login) is BitnamiDirectory + "kafka_jaas.conf" and var missing && !host.Exists(missing) && HasBitnamiUsers(host))
            setup.Jvm = setup.Jvm.With(new JvmProperty(Login, "", "Bitnami's variables"));
    }

    /// <summary>Returns the path of a file in one of Bitnami's configuration directories, or null.</summary>
    public static string? FindBitnami(ContainerHost host, string name) => Array.Find(BitnamiPaths(host, name), host.Exists);

    /// <summary>Returns the mounted file that Bitnami's image would have copied to the path, or null.</summary>
    public static string? Relocate(ContainerHost host, string path) =>
        path.StartsWith(BitnamiDirectory, StringComparison.Ordinal) && !host.Exists(path) ? FindBitnami(host, path[BitnamiDirectory.Length..]) : null;

    // Bitnami's image generates kafka_jaas.conf from these variables. Without them, a missing file is an error.
    private static bool HasBitnamiUsers(ContainerHost host) =>
        host.Settings.Any(pair => pair.Value.Length > 0 && pair.Key is ("KAFKA_CLIENT_PASSWORDS" or "KAFKA_CLIENT_PASSWORDS_FILE" or "KAFKA_BROKER_PASSWORD"));

    private static string[] BitnamiPaths(ContainerHost host, string name) =>
        [$"{host.Variables.GetValueOrDefault(DirectoryVariable, "/bitnami/kafka/config")}/{name}", BitnamiDirectory + name, $"/opt/bitnami/kafka/conf/{name}"];
}
