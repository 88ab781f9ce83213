using System.Runtime.CompilerServices;

namespace Barnabas.Schemas;

/// <summary>Limits on untrusted schemas and payloads.</summary>
internal static class SchemaLimits
{
    public const int MaxTextLength = 4 << 20;

    /// <summary>The maximum length of a schema together with its transitive references.</summary>
    public const int MaxTotalLength = 16 << 20;

    public const int MaxReferences = 1000;
    public const int MaxReferenceDepth = 100;
    public const int MaxJsonDepth = 256;
    public const int MaxDataDepth = SchemaRegistry.Formats.AvroReader.MaxDepth;
    public const int MaxDecodedBytes = 64 << 20;
    public const int MaxIncompatibilities = 50;
}

/// <summary>Bounds a traversal of schemas, which references can make much deeper and larger than their text. Not thread-safe.</summary>
internal sealed class WorkBudget(string operation)
{
    private const int MaxDepth = 500;

    private long _remaining = 2_000_000;

    /// <exception cref="InvalidSchemaException">A limit is exceeded.</exception>
    public void Spend(long steps, int depth)
    {
        if (depth > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new InvalidSchemaException($"The schema is nested too deeply to {operation}.");
        if ((_remaining -= steps) < 0)
            throw new InvalidSchemaException($"The schema is too complex to {operation}.");
    }
}
