using Barnabas.Connect.Data;

namespace Barnabas.Connect.Storage.Schemas;

/// <summary>Makes the column types of a file independent of its values, because readers cannot merge files whose types differ. Not thread-safe.</summary>
/// <param name="isParquet">Whether a captured row's columns are optional. pyarrow cannot read a null if the first file's nested column is required.</param>
internal sealed class UsualSchemas(bool isParquet)
{
    private readonly SchemaCache<Schema> _usual = new();

    /// <summary>Returns the file's schema for a record's, in which <see cref="RetypedFields"/> have their usual types.</summary>
    public Schema Of(Schema schema) => _usual.Find(schema) ?? _usual.Add(schema, Restore(schema, depth: 0));

    private static Schema Optional(Schema schema) => schema.IsOptional ? schema : SchemaBuilder.Copy(schema).Optional().Build();

    private Schema Restore(Schema schema, int depth)
    {
        // A zero date becomes null, unless the column is a string.
        if (RetypedFields.FindUsual(schema) is { } usual)
            return usual.Type == SchemaType.String ? usual : Optional(usual);
        if (schema.Type != SchemaType.Struct || depth > ColumnSchemas.MaxDepth)
            return schema;

        // A required column is null for a zero date or an unavailable value.
        var allowsNulls = isParquet && schema.Name?.EndsWith(".Value", StringComparison.Ordinal) == true;
        Schema[] fields = [.. schema.Fields.Select(field => Restore(field.Schema, depth + 1)).Select(type => allowsNulls ? Optional(type) : type)];
        return schema.Fields.All(field => ReferenceEquals(field.Schema, fields[field.Index]))
            ? schema
            : schema.Fields.Aggregate(SchemaBuilder.Like(schema), (builder, field) => builder.Field(field.Name, fields[field.Index])).Build();
    }
}
