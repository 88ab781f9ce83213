using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Tests.Generated;

/// <summary>Generates Connect schemas, later versions of them, and values at the limits of their types.</summary>
internal sealed class ConnectGenerator(Random random)
{
    private static readonly DateTime Epoch = DateTime.UnixEpoch;

    private static readonly (Schema Schema, object[] Values)[] Numbers =
    [
        (Schema.Int8, [(sbyte)0, sbyte.MinValue]),
        (Schema.Int16, [(short)1, short.MaxValue]),
        (Schema.Int32, [0, -1, 16_777_217, int.MinValue]),
        (Schema.Int64, [0L, 5L, 9_007_199_254_740_993, long.MaxValue, long.MinValue]),
        (Schema.Float32, [0f, 0.1f, float.MaxValue, float.Epsilon, float.NaN]),
        (Schema.Float64, [2d, -0d, 0.1 + 0.2, 1e23, double.Epsilon, double.MaxValue, double.NegativeInfinity]),
        (LogicalTypes.DecimalBuilder(0).Build(), [BigDecimal.Parse("0"), BigDecimal.Parse("-123456789012345678901234567890")]),
        (LogicalTypes.DecimalBuilder(2).Build(), [BigDecimal.Parse("1.28"), BigDecimal.Parse("-5.00")]),
        (LogicalTypes.DecimalBuilder(4).Build(), [BigDecimal.Parse("12.5000"), BigDecimal.Parse("0.0001")]),
        (LogicalTypes.DateSchema, [Epoch.AddDays(-1), Epoch.AddYears(8000)]),
        (LogicalTypes.TimeSchema, [Epoch, Epoch.AddMilliseconds(1), Epoch.AddDays(1)]),
        (LogicalTypes.TimestampSchema, [Epoch, Epoch.AddMilliseconds(-1), Epoch.AddYears(60)]),
    ];

    private static readonly (Schema Schema, object[] Values)[] Scalars =
    [
        .. Numbers,
        (Schema.Boolean, [true, false]),
        (Schema.String, ["", "abcd", "센서😀\0\""]),
        (Schema.Bytes, [Array.Empty<byte>(), new byte[] { 0, 255 }]),
    ];

    public Schema NextSchema() => Record(0).Build();

    /// <summary>Adds, removes and reorders fields, and changes numeric types and optionality.</summary>
    public Schema Evolve(Schema schema)
    {
        var builder = schema.Type switch
        {
            SchemaType.Array => SchemaBuilder.Array(Evolve(schema.ValueSchema!)),
            SchemaType.Map => SchemaBuilder.Map(schema.KeySchema!, Evolve(schema.ValueSchema!)),
            _ => SchemaBuilder.Like(OneIn(4) && Numbers.Any(number => IsSameType(number.Schema, schema)) ? Pick(Numbers).Schema : schema),
        };
        foreach (var field in schema.Fields.Where(_ => !OneIn(12)).OrderBy(_ => random.Next()))
            builder.Field(field.Name, Evolve(field.Schema));
        if (schema.Type == SchemaType.Struct && OneIn(3))
            builder.Field("added", Schema.OptionalString);
        return builder.Optional(schema.IsOptional ^ OneIn(8)).Build();
    }

    public object? NextValue(Schema schema) =>
        schema.Type switch
        {
            _ when schema.IsOptional && OneIn(3) => null,
            SchemaType.Struct => NextRecord(schema),
            SchemaType.Array => Values(schema.ValueSchema!).ToList(),
            SchemaType.Map => Values(schema.KeySchema!).Distinct().ToDictionary(key => key!, _ => NextValue(schema.ValueSchema!)),
            _ => Pick(Scalars.First(scalar => IsSameType(scalar.Schema, schema)).Values),
        };

    public Struct NextRecord(Schema schema) => schema.Fields.Aggregate(new Struct(schema), (record, field) => record.Put(field, NextValue(field.Schema)));

    private static bool IsSameType(Schema scalar, Schema schema) => scalar.Equals(SchemaBuilder.Like(schema).Optional(false).Default(null).Build());

    private IEnumerable<object?> Values(Schema schema) => Enumerable.Range(0, random.Next(3)).Select(_ => NextValue(schema));

    private SchemaBuilder Record(int depth) =>
        Enumerable
            .Range(0, random.Next(depth == 0 ? 1 : 0, 5))
            .Aggregate(SchemaBuilder.Struct(), (record, index) => record.Field($"f{index}", Type(depth + 1)));

    private Schema Type(int depth)
    {
        var (scalar, values) = Pick(Scalars);
        var builder = random.Next(depth < 3 ? 0 : 3, 9) switch
        {
            0 => Record(depth),
            1 => SchemaBuilder.Array(Type(depth + 1)),
            2 => SchemaBuilder.Map(Pick([Schema.String, Schema.Int64]), Type(depth + 1)),
            _ => SchemaBuilder.Like(scalar).Default(OneIn(4) ? Pick(values) : null),
        };
        return builder.Optional(OneIn(3)).Build();
    }

    private bool OneIn(int count) => random.Next(count) == 0;

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
}
