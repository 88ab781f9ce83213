using Barnabas.Connect.Plugins;
using Barnabas.Connect.Storage.Settings;

namespace Barnabas.Connect.Storage;

/// <summary>The S3, HDFS and local directory sinks.</summary>
public static class StoragePlugins
{
    internal static string Version => BuiltInPlugins.Version;

    /// <summary>The connectors, registered under the class names of Confluent's connectors.</summary>
    public static IReadOnlyList<ConnectorPlugin> All { get; } =
    [
        Sink("io.confluent.connect.s3.S3SinkConnector", SinkFlavor.S3),
        Sink("io.confluent.connect.hdfs.HdfsSinkConnector", SinkFlavor.Hdfs),
        Sink("io.confluent.connect.hdfs3.Hdfs3SinkConnector", SinkFlavor.Hdfs),
    ];

    private static ConnectorPlugin Sink(string className, SinkFlavor flavor) =>
        new(className, Version, IsSource: false, () => new StorageSinkConnector(flavor, TimeProvider.System), []);
}
