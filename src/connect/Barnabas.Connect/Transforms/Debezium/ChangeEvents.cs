using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms.Debezium;

/// <summary>Helpers for the transforms of Debezium's change events.</summary>
internal static class ChangeEvents
{
    /// <summary>Returns the envelope of a change event, or null for any other record, such as a heartbeat or one without a schema.</summary>
    public static Struct? EnvelopeOf(ConnectRecord record) =>
        record.ValueSchema?.Name?.EndsWith(".Envelope", StringComparison.Ordinal) == true ? record.Value as Struct : null;

    /// <summary>Returns a field's value without its default, or null if the struct has no such field.</summary>
    public static object? Find(this Struct? parent, string name) => parent?.Schema.Field(name) is { } field ? parent.GetWithoutDefault(field) : null;

    /// <exception cref="DataException">The struct has no such field.</exception>
    public static Field Require(this Struct row, string name, string setting) =>
        row.Schema.Field(name) ?? throw new DataException($"The row has no field {name}. Check {setting}.");
}
