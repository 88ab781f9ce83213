using Barnabas.Configuration.Validation;
using Barnabas.Storage;

namespace Barnabas.Server.Container;

/// <summary>Keeps a node's data in a volume that is mounted at the data path of another Kafka image, so that the data outlives the container.</summary>
internal static class ContainerVolumes
{
    private const string ImageDirectory = "/var/lib/barnabas";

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
    /// <returns>A warning if an existing node keeps its data outside the volume; otherwise null.</returns>
    /// <exception cref="HostException">A new node would write its data outside the volume.</exception>
    public static string? Apply(Dictionary<string, string> configured, string defaultDirectory, ContainerHost host)
    {
        // The default of log.dirs would hide log.dir.
        if (configured.GetValueOrDefault("log.dir") is { } single && IsInVolume(host, single) && !HasData(host, defaultDirectory))
            configured.TryAdd("log.dirs", single);
        var volumes = ForeignPaths.Where(path => host.Mounts.Contains(path.Mount) && !host.Ignores(path.Mount)).ToList();
        var chosen = configured.GetValueOrDefault("log.dirs");
        IReadOnlyList<string> directories = ConfigValue.SplitList(chosen ?? defaultDirectory);
        if (volumes.Count == 0 || directories.Any(directory => volumes.Exists(volume => IsWithin(directory, volume.Mount))))
            return null;
        var mounts = string.Join(',', volumes.Select(volume => volume.Mount));
        var problem = $"A volume is mounted at {mounts}, but the data directory is {string.Join(',', directories)}";
        var isDefault = chosen is null && defaultDirectory == ImageDirectory;
        if (!isDefault && directories.All(directory => IsInVolume(host, directory)))
            return null;
        if (directories.Any(directory => HasData(host, directory)))
            return $"Warning: {problem}, which already contains data. The data is lost with the container unless that directory is a named volume too.";

        var candidates = volumes.Select(volume => volume.Data).Distinct().ToList();
        if (candidates.FindAll(directory => HasData(host, directory)) is { Count: > 0 } used)
            candidates = used;
        if (!isDefault || candidates.Count > 1)
        {
            throw new HostException(
                $"{problem}, so the data would be lost with the container. "
                    + $"Set KAFKA_LOG_DIRS to a directory in the volume, or set {ContainerHost.IgnoreVariable}={mounts}"
            );
        }
        configured["log.dirs"] = candidates[0];
        return null;
    }

    private static bool HasData(ContainerHost host, string directory) => host.Exists($"{directory.TrimEnd('/')}/{LogFileNames.MetaProperties}");

    private static bool IsInVolume(ContainerHost host, string directory) => host.Mounts.Any(mount => mount != "/" && IsWithin(directory, mount));

    private static bool IsWithin(string directory, string mount) => (directory + "/").StartsWith(mount + "/", StringComparison.Ordinal);
}
