using System.Globalization;
using System.Text.Json;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using Barnabas.Schemas.Avro;
using static Barnabas.Connect.Schemas.Avro.ConfluentDialect;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Translates one Avro schema to a Connect schema.</summary>
internal sealed class AvroToConnectSchema(ConfluentDialect dialect)
{
    private readonly HashSet<AvroType> _enclosing = new(ReferenceEqualityComparer.Instance);
    private readonly MappingBudget _budget = new();

    /// <exception cref="DataException">Connect cannot represent the schema.</exception>
    public static Schema Translate(AvroType root, int? version, ConfluentDialect dialect)
    {
        var builder = new AvroToConnectSchema(dialect).Translate(root);
        return builder.OfVersion(builder.Version ?? version).Build();
    }

    private static JsonElement Property(AvroType type, string name) => type.Properties.GetValueOrDefault(name);

    // Connect has no default for a struct. Registries hold old schemas with invalid defaults, whose records are still readable.
    private static object? ReadDefault(AvroType type, SchemaBuilder builder, JsonElement json)
    {
        if (json.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null || builder.Type == SchemaType.Struct)
            return null;
        try
        {
            return AvroValueReader.Read(AvroJsonEncoder.EncodeDefault(type, json), type, builder.Build(), replacesNull: false);
        }
        catch (Exception error) when (error is InvalidDataException or DataException)
        {
            return null;
        }
    }

    private static SchemaBuilder Bytes(AvroType type)
    {
        var builder = SchemaBuilder.OfType(SchemaType.Bytes);
        if (type.LogicalType == "decimal")
        {
            builder = LogicalTypes.DecimalBuilder(FindScale(type) ?? 0);
            if (Property(type, "precision").AsInt() is { } precision and not DefaultPrecision)
                builder.Parameter(ColumnDetails.PrecisionParameter, precision.ToString(CultureInfo.InvariantCulture));
        }

        return type.Kind == AvroKind.Fixed ? builder.Parameter(FixedSizeParameter, type.Size.ToString(CultureInfo.InvariantCulture)) : builder;
    }

    private SchemaBuilder Translate(AvroType type)
    {
        _budget.AddType(_enclosing.Count);
        foreach (var property in type.Properties.Values)
            _budget.AddJson(property);
        if (!_enclosing.Add(type))
            throw new DataException($"The Avro type {type.FullName} is recursive, which is not supported.");
        var builder = type.Kind == AvroKind.Union ? Union(type) : Annotate(Unannotated(type), type);
        _enclosing.Remove(type);
        return builder;
    }

    private SchemaBuilder Unannotated(AvroType type) =>
        (type.Kind, Property(type, "connect.type").AsText() ?? type.LogicalType) switch
        {
            (AvroKind.Null, _) => SchemaBuilder.OfType(SchemaType.String).Optional(),
            (AvroKind.Boolean, _) => SchemaBuilder.OfType(SchemaType.Boolean),
            (AvroKind.Int, "int8") => SchemaBuilder.OfType(SchemaType.Int8),
            (AvroKind.Int, "int16") => SchemaBuilder.OfType(SchemaType.Int16),
            (AvroKind.Int, "date") => LogicalTypes.DateBuilder(),
            (AvroKind.Int, "time-millis") => LogicalTypes.TimeBuilder(),
            (AvroKind.Int, _) => SchemaBuilder.OfType(SchemaType.Int32),
            (AvroKind.Long, "timestamp-millis") => LogicalTypes.TimestampBuilder(),
            (AvroKind.Long, _) when TimeUnits.OfAvroType(type.LogicalType) is not null => SchemaBuilder
                .OfType(SchemaType.Int64)
                .SetParameter(TimeUnits.Parameter, type.LogicalType),
            (AvroKind.Long, _) => SchemaBuilder.OfType(SchemaType.Int64),
            (AvroKind.Float, _) => SchemaBuilder.OfType(SchemaType.Float32),
            (AvroKind.Double, _) => SchemaBuilder.OfType(SchemaType.Float64),
            (AvroKind.String, _) => SchemaBuilder.OfType(SchemaType.String),
            (AvroKind.Bytes or AvroKind.Fixed, _) => Bytes(type),
            (AvroKind.Enum, _) => Enum(type),
            (AvroKind.Array, _) when IsMapEntry(type.Items) => SchemaBuilder.Map(Field(type.Items.Fields[0]), Field(type.Items.Fields[1])),
            (AvroKind.Array, _) => SchemaBuilder.Array(Translate(type.Items).Build()),
            (AvroKind.Map, _) => SchemaBuilder.Map(Schema.String, Translate(type.Items).Build()),
            _ => Record(type),
        };

    private SchemaBuilder Annotate(SchemaBuilder builder, AvroType type)
    {
        if (builder.Name is null)
        {
            var hasName = type.IsNamed && !HasGeneratedName(type, AvroSchemaWriter.DefaultName);
            var name = Property(type, "connect.name").AsText() ?? (hasName ? type.FullName : null);
            // An edited schema may retain the Connect name of another time unit.
            if (!HaveDifferentUnits(name, type))
                builder.SetName(name);
        }

        builder.OfVersion(Property(type, "connect.version").AsInt() ?? builder.Version).SetParameters(Property(type, "connect.parameters"));
        if (dialect.HasMetadata)
            builder.Documented(Property(type, "connect.doc").AsText());
        foreach (var (name, value) in type.Properties.Where(pair => pair.Key.StartsWith("avro", StringComparison.Ordinal)))
            builder.SetParameter(name, value.AsText());
        _budget.AddBytes(builder.Parameters?.Keys.Sum(name => (long)name.Length) ?? 0);
        return builder.Default(ReadDefault(type, builder, Property(type, "connect.default")));
    }

    private SchemaBuilder Enum(AvroType type)
    {
        var builder = SchemaBuilder.OfType(SchemaType.String);
        if (dialect.HasMetadata)
            builder.SetParameter(EnumDocPrefix + type.Name, type.Doc).SetParameter(EnumDefaultPrefix + type.Name, type.EnumDefault);
        builder.Parameter(EnumParameter, type.FullName);
        foreach (var symbol in type.Symbols)
            builder.SetParameter($"{EnumParameter}.{symbol}", symbol);
        return builder;
    }

    private SchemaBuilder Record(AvroType type)
    {
        var builder = SchemaBuilder.Struct().SetParameter(RecordDocParameter, dialect.HasMetadata ? type.Doc : null);
        foreach (var field in type.Fields)
            builder.Field(field.Name, Field(field)).SetParameter(FieldDocPrefix + field.Name, dialect.HasMetadata ? field.Doc : null);
        return builder;
    }

    private Schema Field(AvroField field)
    {
        var builder = Translate(field.Type);
        if (field.Default is not { } json)
            return builder.Build();
        _budget.AddJson(json);
        // Before Avro 1.12, only null is a valid default for this union. A mistyped one, such as "null" in quotes, must not replace the records' nulls.
        if (field.Type is { Kind: AvroKind.Union, Branches: [{ Kind: AvroKind.Null }, ..] } && builder.DefaultValue is null)
            return builder.Build();
        // The field's own default takes precedence: connect.default belongs to a type that other fields may share.
        var value = ReadDefault(field.Type, builder, json);
        if (value is not null && builder.DefaultValue is null)
            builder.SetParameter(FieldDefaultParameter, "true");
        return builder.Default(value).Build();
    }

    private SchemaBuilder Union(AvroType type)
    {
        var branches = type.Branches.Where(branch => branch.Kind != AvroKind.Null).ToList();
        var isOptional = branches.Count < type.Branches.Count;
        if (isOptional && branches is [var only])
            return Translate(only).Optional();
        var usesFullNames = dialect.IsEnhanced || branches.DistinctBy(branch => branch.Name).Count() < branches.Count;
        var union = SchemaBuilder.Struct().Named(UnionName).Optional(isOptional);
        foreach (var branch in branches)
            union.Field(usesFullNames ? branch.FullName : branch.Name, Translate(branch).Optional().Default(null).Build());
        return union;
    }
}
