using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms.Debezium;

/// <summary>Helpers for the transforms of Debezium's change events. An envelope and its rows are structs, or maps if the record has no schema.</summary>
internal static class ChangeEvents
{
    /// <summary>Returns the envelope of a change event, or null for any other record, such as a heartbeat.</summary>
    public static object? EnvelopeOf(ConnectRecord record) =>
        record switch
        {
            { ValueSchema.Name: { } name, Value: Struct } when name.EndsWith(".Envelope", StringComparison.Ordinal) => record.Value,
            { ValueSchema: null, Value: IReadOnlyDictionary<object, object?> map } when HasEnvelopeShape(map) => map,
            _ => null,
        };

    /// <summary>Returns a field's value without its default, or null if there is no such field.</summary>
    public static object? Find(object? parent, string name) =>
        parent is Struct fields
            ? fields.Schema.Field(name) is { } field
                ? fields.GetWithoutDefault(field)
                : null
            : (parent as IReadOnlyDictionary<object, object?>)?.GetValueOrDefault(name);

    /// <summary>Returns the row in <c>before</c> or <c>after</c>, or null if the event has none.</summary>
    public static object? FindRow(object envelope, string name) =>
        Find(envelope, name) is var row && (envelope is Struct ? row is Struct : row is IReadOnlyDictionary<object, object?>) ? row : null;

    public static bool Has(object? parent, string name) =>
        parent is Struct fields ? fields.Schema.Field(name) is not null : parent is IReadOnlyDictionary<object, object?> map && map.ContainsKey(name);

    /// <summary>Returns a column of a row. In a row without a schema, only a scalar gets one.</summary>
    /// <exception cref="DataException">The row has no such field.</exception>
    public static SchemaAndValue Require(object row, string name, string setting)
    {
        if (!Has(row, name))
            throw new DataException($"The row has no field {name}. Check {setting}.");
        return row is Struct fields && fields.Schema.Field(name) is { } field ? new(field.Schema, fields.Get(field)) : WithSchema(Find(row, name));
    }

    public static SchemaAndValue WithSchema(object? value) =>
        new(
            value switch
            {
                null or string => Schema.OptionalString,
                bool => Schema.OptionalBoolean,
                long => Schema.OptionalInt64,
                double => Schema.OptionalFloat64,
                _ => null,
            },
            value
        );

    // Audit records can also have op, before, after and source, so the source must describe a connector.
    private static bool HasEnvelopeShape(IReadOnlyDictionary<object, object?> map) =>
        map.GetValueOrDefault("source") is IReadOnlyDictionary<object, object?> source
        && source.GetValueOrDefault("connector") is string
        && source.GetValueOrDefault("name") is string
        && source.GetValueOrDefault("ts_ms") is long or int
        && (map.GetValueOrDefault("op"), map.GetValueOrDefault("before"), map.GetValueOrDefault("after"))
            is
                ("c" or "r" or "u", null or IReadOnlyDictionary<object, object?>, IReadOnlyDictionary<object, object?>)
                or
                ("d", null or IReadOnlyDictionary<object, object?>, null)
                or
                ("t", null, null);
}
