using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Plugins;

namespace Barnabas.Connect.MongoDb;

/// <summary>The MongoDB connectors.</summary>
public static class MongoDbPlugins
{
    internal static string Version => BuiltInPlugins.Version;
    internal const string Package = "com.mongodb.kafka.connect.";

    /// <summary>The connectors, registered under the class names of MongoDB's Kafka connectors.</summary>
    public static IReadOnlyList<ConnectorPlugin> All { get; } =
    [
        new(Package + "MongoSinkConnector", Version, IsSource: false, () => new MongoSinkConnector(), []) { TaskClassName = Package + "sink.MongoSinkTask" },
        new(Package + "MongoSourceConnector", Version, IsSource: true, () => new MongoSourceConnector(), [])
        {
            TaskClassName = Package + "source.MongoSourceTask",
        },
    ];
}
