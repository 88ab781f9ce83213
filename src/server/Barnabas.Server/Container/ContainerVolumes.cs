using Barnabas.Configuration.Validation;
using Barnabas.Storage;

namespace Barnabas.Server.Container;

/// <summary>Keeps a node's data in a volume that is mounted at the data path of another Kafka image, so that the data outlives the container.</summary>
internal static class ContainerVolumes
{
    private const string ImageDirectory = "/var/lib/barnabas";

    // Many Compose files copy a directory such as /tmp/kraft-combined-logs from the vendors' examples, and add a volume elsewhere.
    private const string TemporaryDirectory = "/tmp";

    // Mount points, and the data directory that the other image has in each.
    private static readonly (string Mount, string Data)[] ForeignPaths =
    [
        ("/var/lib/kafka/data", "/var/lib/kafka/data"),
        ("/var/lib/kafka", "/var/lib/kafka/data"),
        ("/bitnami/kafka/data", "/bitnami/kafka/data"),
        ("/bitnami/kafka", "/bitnami/kafka/data"),
        ("/bitnami", "/bitnami/kafka/data"),
        ("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"),
        ("/tmp/kafka-logs", "/tmp/kafka-logs"),
        ("/kafka/data", "/kafka/data"),
        ("/kafka", "/kafka/data"),
        ("/opt/kafka/data", "/opt/kafka/data"),
        ("/var/lib/redpanda/data", "/var/lib/redpanda/data/barnabas"),
    ];

    /// <summary>Sets <c>log.dirs</c> to the mounted volume if the node is new and its data directory is the image's default.</summary>
    /// <param name="configured">The properties that the user set.</param>
    /// <param name="defaultDirectory">The data directory to use if they name none.</param>
    /// <param name="host">The container.</param>
    /// <returns>A warning if the data stays outside the volume or the configured directory is replaced; otherwise null.</returns>
    /// <exception cref="HostException">A new node would write its data outside the volume.</exception>
    public static string? Apply(Dictionary<string, string> configured, string defaultDirectory, ContainerHost host)
    {
        // The default of log.dirs would hide log.dir.
        if (configured.GetValueOrDefault("log.dir") is { } single && IsInVolume(host, single) && !HasData(host, defaultDirectory))
            configured.TryAdd("log.dirs", single);
        var volumes = ForeignPaths.Where(path => host.Mounts.Contains(path.Mount)).ToList();
        var chosen = configured.GetValueOrDefault("log.dirs");
        IReadOnlyList<string> directories = ConfigValue.SplitList(chosen ?? defaultDirectory);
        if (HasData(host, defaultDirectory) && !directories.Any(directory => HasData(host, directory)))
        {
            throw new HostException(
                $"{defaultDirectory} contains a node's data, but log.dirs is {chosen}, where the node would start empty. "
                    + $"Set KAFKA_LOG_DIRS={defaultDirectory}, or remove that data"
            );
        }
        if (volumes.Count == 0 || directories.Any(directory => volumes.Exists(volume => IsWithin(directory, volume.Mount))))
            return null;
        var mounts = string.Join(',', volumes.Select(volume => volume.Mount));
        var problem = $"A volume is mounted at {mounts}, but the data directory is {string.Join(',', directories)}";
        var isDefault = chosen is null && defaultDirectory == ImageDirectory;
        if (!isDefault && directories.All(directory => IsInVolume(host, directory)))
            return null;
        if (directories.Any(directory => HasData(host, directory)))
            return $"{problem}, which already contains data. The data is lost with the container unless that directory is a named volume too";

        var candidates = volumes.Select(volume => volume.Data).Distinct().ToList();
        if (candidates.FindAll(directory => HasData(host, directory)) is { Count: > 0 } used)
            candidates = used;
        else if (volumes.SelectMany(volume => host.ListDirectories(volume.Mount)).FirstOrDefault(directory => HasData(host, directory)) is { } other)
            throw new HostException($"The volume contains a broker's data in {other}. Set KAFKA_LOG_DIRS to that directory, or to a new one to start empty");
        if ((!isDefault && !(directories is [var only] && IsWithin(only, TemporaryDirectory))) || candidates.Count > 1)
        {
            throw new HostException(
                $"{problem}, so the data would be lost with the container. " + "Set KAFKA_LOG_DIRS to a directory in the volume, or remove the volume"
            );
        }
        configured["log.dirs"] = candidates[0];
        return isDefault ? null : $"{problem}, which is lost with the container. Using {candidates[0]} instead";
    }

    public static bool HasData(ContainerHost host, string directory) => host.Exists($"{directory.TrimEnd('/')}/{LogFileNames.MetaProperties}");

    public static bool IsInVolume(ContainerHost host, string directory) => host.Mounts.Any(mount => mount != "/" && IsWithin(directory, mount));

    private static bool IsWithin(string directory, string mount) => (directory + "/").StartsWith(mount + "/", StringComparison.Ordinal);
}
