namespace Barnabas.Connect.Data;

/// <summary>A value and its schema. Both may be null.</summary>
/// <param name="Schema">Null for a value without a schema.</param>
/// <param name="Value">The value.</param>
public readonly record struct SchemaAndValue(Schema? Schema, object? Value)
{
    /// <summary>A schemaless null value.</summary>
    public static SchemaAndValue Null => default;
}
