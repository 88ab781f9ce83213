using Avro;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Parses Avro schemas from a registry.</summary>
internal static class AvroSchemas
{
    private const int MaxDepth = 100;
    private const int MaxParts = 100_000;
    private const int MaxReferences = 1000;

    /// <summary>Parses a schema and the schemas that it references.</summary>
    /// <exception cref="AvroException">The schema is invalid.</exception>
    public static async Task<Schema> ParseAsync(SchemaDefinition definition, SchemaRegistryClient registry)
    {
        var names = new SchemaNames();
        await AddReferencesAsync(definition, names, [], registry);
        var schema = Schema.Parse(definition.Text, names);
        // Enforce the size limits before Apache.Avro resolves the schema against another.
        IsRecursive(schema);
        return schema;
    }

    private static async Task AddReferencesAsync(
        SchemaDefinition definition,
        SchemaNames names,
        HashSet<(string Subject, int Version)> known,
        SchemaRegistryClient registry
    )
    {
        foreach (var reference in definition.References)
        {
            if (!known.Add((reference.Subject, reference.Version)))
                continue;
            if (known.Count > MaxReferences)
                throw new AvroException($"the schema refers to more than {MaxReferences} other schemas");
            var referred = await registry.GetReferencedAsync(reference);
            await AddReferencesAsync(referred, names, known, registry);
            Schema.Parse(referred.Text, names);
        }
    }

    /// <summary>
    /// Whether the schema has a recursive type. Apache.Avro traverses schemas recursively, so this also rejects schemas that would overflow the stack or take
    /// too long.
    /// </summary>
    public static bool IsRecursive(Schema schema)
    {
        var parts = 0;
        return Follow(schema, []);

        bool Follow(Schema part, List<Schema> way)
        {
            if (way.Contains(part, ReferenceEqualityComparer.Instance))
                return true;
            if (way.Count == MaxDepth || ++parts > MaxParts)
                throw new AvroException("the schema is nested too deeply or has too many parts");
            way.Add(part);
            var isRecursive = false;
            foreach (var inner in PartsOf(part))
                isRecursive |= Follow(inner, way);
            way.RemoveAt(way.Count - 1);
            return isRecursive;
        }
    }

    public static IEnumerable<Schema> PartsOf(Schema schema) =>
        schema switch
        {
            RecordSchema record => record.Fields.Select(field => field.Schema),
            UnionSchema union => union.Schemas,
            ArraySchema array => [array.ItemSchema],
            MapSchema map => [map.ValueSchema],
            LogicalSchema logical => [logical.BaseSchema],
            _ => [],
        };
}
