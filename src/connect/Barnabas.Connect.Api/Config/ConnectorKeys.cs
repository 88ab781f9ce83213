using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Config;

/// <summary>The keys that every connector has, with Kafka Connect's defaults.</summary>
public static class ConnectorKeys
{
    /// <summary>The keys of source connectors.</summary>
    public static ConfigDef Source { get; } = CommonKeys().DefineTable(typeof(ConnectorKeys).Assembly, "source.txt");

    /// <summary>The keys of sink connectors.</summary>
    public static ConfigDef Sink { get; } =
        CommonKeys().DefineTable(typeof(ConnectorKeys).Assembly, "sink.txt").WithValidator("topics.regex", new JavaPatternValidator());

    private static ConfigDef CommonKeys() => new ConfigDef().DefineTable(typeof(ConnectorKeys).Assembly, "connector.txt");
}
