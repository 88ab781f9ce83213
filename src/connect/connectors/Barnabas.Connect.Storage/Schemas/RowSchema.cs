using Barnabas.Connect.Data;

namespace Barnabas.Connect.Storage.Schemas;

/// <summary>The schema of an output file. Records with equal instances can share a file.</summary>
internal abstract class RowSchema
{
    /// <summary>A schema that can read every row that was encoded for this instance.</summary>
    public abstract Schema Current { get; }

    public DatasetTypes Types { get; init; }
}

/// <summary>The schema that a record carries, or that is configured.</summary>
internal sealed class FixedSchema(Schema schema) : RowSchema
{
    public override Schema Current => schema;

    public override bool Equals(object? obj) => obj is FixedSchema other && schema.Equals(other.Current);

    public override int GetHashCode() => schema.GetHashCode();
}
