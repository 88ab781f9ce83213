using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Plugins;

namespace Barnabas.Connect.Jdbc;

/// <summary>The connectors of this assembly.</summary>
public static class JdbcPlugins
{
    internal static string Version => BuiltInPlugins.Version;

    /// <summary>The JDBC source and sink, registered under the class names of Confluent's connectors.</summary>
    public static IReadOnlyList<ConnectorPlugin> All { get; } =
    [
        new("io.confluent.connect.jdbc.JdbcSourceConnector", Version, IsSource: true, () => new JdbcSourceConnector(), ["JdbcSource"])
        {
            TaskClassName = "io.confluent.connect.jdbc.source.JdbcSourceTask",
        },
        new("io.confluent.connect.jdbc.JdbcSinkConnector", Version, IsSource: false, () => new JdbcSinkConnector(), ["JdbcSink"])
        {
            TaskClassName = "io.confluent.connect.jdbc.sink.JdbcSinkTask",
        },
    ];
}
