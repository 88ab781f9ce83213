using System.Globalization;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>The options of Confluent's Avro mapping, and the names under which a Connect schema retains Avro's features.</summary>
internal sealed class ConfluentDialect : AvroDialect
{
    public const string UnionName = Prefix + "Union";
    public const string EnumParameter = Prefix + "Enum";
    public const string EnumDocPrefix = Prefix + "enum.doc.";
    public const string EnumDefaultPrefix = Prefix + "enum.default.";
    public const string RecordDocParameter = Prefix + "record.doc";
    public const string FieldDocPrefix = Prefix + "field.doc.";
    public const string FieldDefaultParameter = Prefix + "field.default";
    public const string FixedSizeParameter = "connect.fixed.size";
    public const string InternalTypeProperty = "connect.internal.type";
    public const int DefaultPrecision = 64;

    private const string Prefix = AvroSchemaWriter.DefaultNamespace + ".";

    public required ColumnDetails Details { get; init; }

    public required bool HasMetadata { get; init; }

    public required bool IsEnhanced { get; init; }

    public required bool ScrubsNames { get; init; }

    public static bool IsUnion(Schema schema) => schema is { Type: SchemaType.Struct, Name: UnionName };

    /// <summary>Whether a type has a generated name, which may be numbered.</summary>
    public static bool HasGeneratedName(AvroType type, string name) => type.FullName.AsSpan().TrimEnd("0123456789").SequenceEqual(name);

    public static bool IsMapEntry(AvroType type) =>
        type is { Kind: AvroKind.Record, Fields: [{ Name: "key" }, { Name: "value" }] }
        && (HasGeneratedName(type, AvroSchemaWriter.MapEntryName) || type.Properties.GetValueOrDefault(InternalTypeProperty).AsText() == "MapEntry");

    /// <summary>Returns the attribute <c>scale</c>, or null if the type has none.</summary>
    public static int? FindScale(AvroType type) =>
        type.Properties.TryGetValue("scale", out var scale)
            ? scale.AsInt() ?? throw new DataException("The scale of an Avro decimal must be a JSON integer.")
            : null;

    public static bool HaveDifferentUnits(string? connectName, AvroType type) =>
        TimeUnits.OfName(connectName) is { } unit && TimeUnits.OfAvroType(type.LogicalType) is { } other && unit != other;

    public static int? FindNumber(Schema schema, string parameter) =>
        int.TryParse(schema.Parameters.GetValueOrDefault(parameter), CultureInfo.InvariantCulture, out var number) ? number : null;

    public override string ToName(string name) =>
        SchemaNames.Scrub(name) is var scrubbed && (ScrubsNames || scrubbed == name)
            ? scrubbed
            : throw new DataException($"\"{name}\" is not a valid Avro name. Rename it, or set the converter's scrub.invalid.names=true.");

    public override bool IsAvroMap(Schema map) => map.KeySchema is { Type: SchemaType.String, IsOptional: false };

    public override int PrecisionOf(Schema decimalSchema) =>
        int.TryParse(Details.PrecisionOf(decimalSchema), CultureInfo.InvariantCulture, out var precision) ? precision : DefaultPrecision;

    public override void ValidateDefault(Schema schema, object value)
    {
        if (value is not (IReadOnlyList<object?> { Count: 0 } or IReadOnlyDictionary<object, object?> { Count: 0 }) && !HasPlainNotation(schema))
            throw new DataException("The default contains a union, an optional map key or a fixed-size decimal.");
    }

    private static bool HasPlainNotation(Schema? schema) =>
        schema is null
        || (
            !IsUnion(schema)
            && schema.KeySchema is not { IsOptional: true }
            && !(schema.Name == LogicalTypes.Decimal && schema.Parameters.ContainsKey(FixedSizeParameter))
            && schema.Fields.Select(field => field.Schema).Append(schema.KeySchema).Append(schema.ValueSchema).All(HasPlainNotation)
        );
}
