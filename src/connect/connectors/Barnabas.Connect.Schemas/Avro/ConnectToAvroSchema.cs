using System.Text.Json.Nodes;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using static Barnabas.Connect.Schemas.Avro.ConfluentDialect;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>
/// Translates a Connect schema to an Avro schema with Confluent's annotations. Their order matters, because a registry compares schemas as text.
/// </summary>
internal sealed class ConnectToAvroSchema(ConfluentDialect dialect) : AvroSchemaWriter(new(dialect))
{
    public static string Translate(Schema schema, ConfluentDialect dialect) => new ConnectToAvroSchema(dialect).Type(schema).ToJsonString();

    protected override JsonNode Type(Schema? schema)
    {
        if (schema is null || !IsUnion(schema))
            return base.Type(schema);
        var union = new JsonArray([.. schema.Fields.Select(field => Required(field.Schema))]);
        if (schema.IsOptional)
            union.Insert(0, (JsonNode)"null");
        return union;
    }

    protected override JsonNode Required(Schema schema)
    {
        var named = EnumOrFixed(schema);
        var type = named ?? base.Required(schema);
        // A reference to an earlier definition cannot have annotations.
        if (type is JsonValue && (named is not null || schema.Type == SchemaType.Struct))
            return type;
        var annotated = type as JsonObject ?? new JsonObject { ["type"] = type.DeepClone() };
        Annotate(annotated, schema);
        return annotated.Count == 1 ? annotated["type"]!.DeepClone() : annotated;
    }

    protected override JsonNode UnnamedStruct(Schema schema) => Record(DefaultName, schema, isReusable: true);

    protected override JsonNode MapEntry(Schema map)
    {
        var value = map.ValueSchema ?? throw new DataException("The values of a map have no schema.");
        var entry = Record(map.Name ?? MapEntryName, SchemaBuilder.Struct().Field("key", map.KeySchema!).Field("value", value).Build(), isReusable: true);
        return map.Name is not null && entry is JsonObject definition ? definition.With(InternalTypeProperty, "MapEntry") : entry;
    }

    protected override JsonObject Field(Schema record, Field field, string name) =>
        base.Field(record, field, name).With("doc", record.Parameters.GetValueOrDefault(FieldDocPrefix + field.Name));

    // The parameters hold an enum's symbols and a fixed's size and scale.
    protected override bool HaveSameDefinition(Schema first, Schema second) =>
        base.HaveSameDefinition(first, second) && (first.Type == SchemaType.Struct || TypeParameters(first).SequenceEqual(TypeParameters(second)));

    private IEnumerable<KeyValuePair<string, string>> TypeParameters(Schema schema) =>
        dialect.Details.ParametersOf(schema).Where(pair => pair.Key != FieldDefaultParameter);

    private JsonNode? EnumOrFixed(Schema schema)
    {
        if (schema.Type == SchemaType.Bytes && FindNumber(schema, FixedSizeParameter) is { } size)
            return Define("fixed", schema.Name ?? DefaultName, schema, isReusable: true, type => type["size"] = size);
        if (schema.Type != SchemaType.String || !dialect.IsEnhanced || !schema.Parameters.TryGetValue(EnumParameter, out var name))
            return null;
        var simpleName = name[(name.LastIndexOf('.') + 1)..];
        return Define("enum", name, schema, isReusable: true, type =>
            type.With("doc", schema.Parameters.GetValueOrDefault(EnumDocPrefix + simpleName))
                .With("symbols", SchemaMapping.SymbolsOf(schema, EnumParameter))
                .With("default", schema.Parameters.GetValueOrDefault(EnumDefaultPrefix + simpleName))
        );
    }

    private void Annotate(JsonObject type, Schema schema)
    {
        type.Remove("logicalType", out var logicalType);
        type.Remove("connect.type", out var connectType);
        type.Remove("precision");
        if (schema.Name == LogicalTypes.Decimal)
        {
            type.With("scale", LogicalTypes.ScaleOf(schema)).With("precision", dialect.PrecisionOf(schema));
            logicalType = "decimal";
        }

        if (schema.Type == SchemaType.Struct)
            type.With("doc", schema.Parameters.GetValueOrDefault(RecordDocParameter));
        if (dialect.HasMetadata)
        {
            type.With("connect.doc", schema.Doc)
                .With("connect.version", schema.Version)
                .With("connect.parameters", TypeParameters(schema).ToAnnotation())
                .With("connect.default", schema.Parameters.ContainsKey(FieldDefaultParameter) ? null : Defaults.Of(schema))
                .With("connect.name", schema.Name)
                .With("connect.type", connectType);
        }

        type.With("logicalType", logicalType);
        foreach (var (name, value) in schema.Parameters.Where(pair => pair.Key.StartsWith("avro", StringComparison.Ordinal)))
            type[name] = value;
    }
}
