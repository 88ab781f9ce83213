using Barnabas.Connect.Plugins;

namespace Barnabas.Connect.Cdc.Events;

/// <summary>The parts of Debezium's event schemas that do not depend on a table.</summary>
internal static class EventSchemas
{
    public static Schema Transaction { get; } =
        Versioned("event.block").Optional().Field("id", Schema.String).Field("total_order", Schema.Int64).Field("data_collection_order", Schema.Int64).Build();

    public static Schema TableCount { get; } =
        Versioned("event.collection").Optional().Field("data_collection", Schema.String).Field("event_count", Schema.Int64).Build();

    public static Schema TransactionKey { get; } = Common("TransactionMetadataKey").Field("id", Schema.String).Build();

    public static Schema TransactionValue { get; } =
        Common("TransactionMetadataValue")
            .Field("status", Schema.String)
            .Field("id", Schema.String)
            .Field("event_count", Schema.OptionalInt64)
            .Field("data_collections", SchemaBuilder.Array(TableCount).Optional().Build())
            .Field("ts_ms", Schema.Int64)
            .Build();

    public static Schema HeartbeatKey { get; } = Common("ServerNameKey").Field("serverName", Schema.String).Build();

    public static Schema HeartbeatValue { get; } = Common("Heartbeat").Field("ts_ms", Schema.Int64).Build();

    public static SchemaBuilder Versioned(string name) => SchemaBuilder.Struct().Named(name).OfVersion(1);

    /// <summary>Starts the schema of an event's <c>source</c> with the fields that all connectors have.</summary>
    public static SchemaBuilder Source(string connector)
    {
        const string Phases = "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental";
        return Versioned($"io.debezium.connector.{connector}.Source")
            .Field("version", Schema.String)
            .Field("connector", Schema.String)
            .Field("name", Schema.String)
            .Field("ts_ms", Schema.Int64)
            .Field("snapshot", FieldTypes.Named(SchemaType.String, "data.Enum").Parameter("allowed", Phases).Optional().Default("false").Build())
            .Field("db", Schema.String)
            .Field("sequence", Schema.OptionalString)
            .Field("ts_us", Schema.OptionalInt64)
            .Field("ts_ns", Schema.OptionalInt64);
    }

    /// <summary>Creates a <c>source</c> from the common fields, followed by those of the connector.</summary>
    public static Struct Source(CdcConfig config, long micros, string? snapshot, string database, string? sequence, params ReadOnlySpan<object?> more) =>
        new(
            config.Kind.SourceSchema,
            [BuiltInPlugins.Version, config.Kind.Name, config.Prefix, micros / 1000, snapshot ?? "false", database, sequence, micros, micros * 1000, .. more]
        );

    public static long ToMicros(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    private static SchemaBuilder Common(string name) => Versioned("io.debezium.connector.common." + name);
}
