using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Schemas.Tests;

public sealed class RandomAvroRecordTests() : RandomRecordTests("AvroConverter", SchemaRegistry.SchemaType.Avro);

public sealed class RandomJsonSchemaRecordTests() : RandomRecordTests("JsonSchemaConverter", SchemaRegistry.SchemaType.Json);

public sealed class RandomProtobufRecordTests() : RandomRecordTests("ProtobufConverter", SchemaRegistry.SchemaType.Protobuf);

/// <summary>Any valid record below the limits converts in both directions and keeps its values.</summary>
public abstract class RandomRecordTests(string converter, SchemaRegistry.SchemaType type, params string[] settings) : ConverterTest(converter, type)
{
    [Fact]
    public async Task A_random_record_survives_a_round_trip()
    {
        foreach (var seed in TestSeeds.SlowRange(40))
        {
            var random = new Random(seed);
            var (schema, next) = StructOf(random, $"R{seed}", seed % 10 == 0 ? 1000 : random.Next(1, 12), depth: seed % 10 == 0 ? 2 : 0);
            var row = (Struct)next()!;
            string[] all = [.. settings, "value.subject.name.strategy=RecordNameStrategy"];
            TestContext.Current.TestOutputHelper?.WriteLine($"Seed {seed}");
            Assert.Equal(row.ToString(), (await ReadRowAsync(await WriteAsync(new SchemaAndValue(schema, row), all), all)).ToString());
        }
    }

    private static (Schema Schema, Func<object?> Next) StructOf(Random random, string name, int width, int depth)
    {
        var fields = Enumerable.Range(0, width).Select(index => TypeOf(random, $"{name}_{index}", depth + 1, isItem: false)).ToList();
        var schema = fields
            .Index()
            .Aggregate(SchemaBuilder.Struct().Named(name), (builder, field) => builder.Field($"f{field.Index}", field.Item.Schema))
            .Build();
        return (schema, () => schema.Fields.Zip(fields).Aggregate(new Struct(schema), (row, field) => row.Put(field.First, field.Second.Next())));
    }

    private static (Schema Schema, Func<object?> Next) TypeOf(Random random, string name, int depth, bool isItem)
    {
        switch (
            random.Next(
                depth > 2 ? 8
                : isItem ? 9
                : 10
            )
        )
        {
            case 0:
                return (Schema.Int32, () => random.GetItems([int.MinValue, 0, random.Next()], 1)[0]);
            case 1:
                return (Schema.Int64, () => random.GetItems([long.MinValue, long.MaxValue, random.NextInt64()], 1)[0]);
            case 2:
                return (Schema.Float64, () => (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-300, 300)));
            case 3:
                return (Schema.Boolean, () => random.Next(2) == 0);
            case 4:
                return (Schema.String, () => string.Concat(random.GetItems(["\"", "\\", "\0", "😀", "센", "1e9", " "], random.Next(8))));
            case 5:
                return (LogicalTypes.TimestampSchema, () =>
                    DateTime.UnixEpoch.AddTicks(random.NextInt64(-60_000_000_000_000, 250_000_000_000_000) * TimeSpan.TicksPerMillisecond)
                );
            case 6:
                var scale = random.Next(30);
                return (LogicalTypes.DecimalBuilder(scale).Build(), () => new BigDecimal(random.NextInt64(long.MinValue, long.MaxValue), scale));
            case 7:
                return isItem ? (Schema.Int16, () => short.MinValue) : (Schema.OptionalInt32, () => random.Next(2) == 0 ? null : 0);
            case 8:
                return StructOf(random, name, random.Next(1, 5), depth);
            default:
                var (item, next) = TypeOf(random, name, depth + 1, isItem: true);
                return (SchemaBuilder.Array(item).Build(), () => Enumerable.Range(0, random.Next(depth == 1 ? 500 : 4)).Select(_ => next()).ToList());
        }
    }
}
