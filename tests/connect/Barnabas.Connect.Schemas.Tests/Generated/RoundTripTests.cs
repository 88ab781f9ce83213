using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas.Tests.Support;
using Barnabas.Schemas;
using Barnabas.Tests.Support;
using SchemaType = Barnabas.SchemaRegistry.SchemaType;

namespace Barnabas.Connect.Schemas.Tests.Generated;

/// <summary>Checks with generated schemas and values that a converter either preserves every leaf or rejects the record.</summary>
public abstract class RoundTripTests(string converterName, SchemaType type, params string[] settings) : ConverterTest(converterName, type)
{
    private const int SeedCount = 60;

    private readonly SchemaType _type = type;

    private IConverter Own => field ??= Create(settings);

    private IConverter Latest => field ??= Create([.. settings, "auto.register.schemas=false", "use.latest.version=true", "latest.compatibility.strict=false"]);

    [Fact]
    public Task A_Connect_value_survives_with_its_own_schema() =>
        ForEachSeedAsync(maxRejectedPercent: _type == SchemaType.Protobuf ? 25 : 0, async (topic, random) =>
        {
            var generator = new ConnectGenerator(random);
            await AssertSurvivesAsync(Own, topic, generator.NextRecord(generator.NextSchema()));
        });

    [Fact]
    public Task A_Connect_value_survives_an_evolved_schema_or_is_rejected() => ForEachSeedAsync(maxRejectedPercent: 75, async (topic, random) =>
        {
            var generator = new ConnectGenerator(random);
            var schema = generator.NextSchema();
            await AssertSurvivesAsync(Own, topic, generator.NextRecord(generator.Evolve(schema)));
            await AssertSurvivesAsync(Latest, topic, generator.NextRecord(schema));
        });

    [Fact]
    public Task A_payload_survives_Connect_or_is_rejected() => ForEachSeedAsync(maxRejectedPercent: _type == SchemaType.Json ? 45 : 0, async (topic, random) =>
        {
            var (schema, payload) = NextPayload(random);
            var read = await Own.ToConnectDataAsync(topic, ConnectHeaders.Empty, await FrameAsync(schema.CanonicalText, payload, $"{topic}-value"), default);
            var written = (await Latest.FromConnectDataAsync(topic, ConnectHeaders.Empty, read.Schema, read.Value, default))![5..];
            Leaves.AssertPreserved(schema.DecodeToJson(payload, JsonStyle.Standard), schema.DecodeToJson(written, JsonStyle.Standard));
            if (_type != SchemaType.Json)
                Assert.Equal(payload, written);
        });

    [Fact]
    public Task The_JSON_that_the_console_displays_produces_the_same_payload() => ForEachSeedAsync(maxRejectedPercent: 0, (_, random) =>
        {
            var (schema, payload) = NextPayload(random);
            Assert.Equal(payload, schema.EncodeFromJson(schema.DecodeToJson(payload, JsonStyle.Readable), JsonStyle.Readable, null));
            return Task.CompletedTask;
        });

    // The limit on rejections prevents a converter from passing by rejecting everything.
    private static async Task ForEachSeedAsync(int maxRejectedPercent, Func<string, Random, Task> check)
    {
        var (count, rejections) = (0, new List<string>());
        foreach (var seed in FuzzSeeds.From([.. Enumerable.Range(1, SeedCount)]))
        {
            var error = await Xunit.Record.ExceptionAsync(() => check($"t{count++}", new(seed)));
            Assert.True(error is null or DataException, $"BARNABAS_FUZZ_SEED={seed}: {error}");
            if (error is not null)
                rejections.Add($"BARNABAS_FUZZ_SEED={seed}: {error.Message}");
        }

        Assert.True(
            rejections.Count * 100 <= Math.Max(count, SeedCount) * maxRejectedPercent,
            $"{rejections.Count} of {count} were rejected:\n{string.Join('\n', rejections.Take(5))}"
        );
    }

    private async Task AssertSurvivesAsync(IConverter writer, string topic, Struct record)
    {
        var bytes = await writer.FromConnectDataAsync(topic, ConnectHeaders.Empty, record.Schema, record, default);
        Leaves.AssertPreserved(new(record.Schema, record), await Own.ToConnectDataAsync(topic, ConnectHeaders.Empty, bytes, default));
    }

    private (ParsedSchema Schema, byte[] Payload) NextPayload(Random random)
    {
        var (text, value) = new PayloadGenerator(random).Next(_type);
        var schema = SchemaParser.Parse(_type, text.Replace('\'', '"'), [], validate: true);
        return (schema, schema.EncodeFromJson(value.Replace('\'', '"'), JsonStyle.Standard, null));
    }

    public sealed class WithAvro() : RoundTripTests("AvroConverter", SchemaType.Avro);

    public sealed class WithProtobufOptionals() : RoundTripTests("ProtobufConverter", SchemaType.Protobuf);

    public sealed class WithProtobufWrappers() : RoundTripTests("ProtobufConverter", SchemaType.Protobuf, "wrapper.for.nullables=true", "flatten.unions=true");

    public sealed class WithJson() : RoundTripTests("JsonSchemaConverter", SchemaType.Json, "object.additional.properties=false");

    public sealed class WithNumericJson()
        : RoundTripTests(
            "JsonSchemaConverter",
            SchemaType.Json,
            "object.additional.properties=false",
            "decimal.format=NUMERIC",
            "use.optional.for.nonrequired=true"
        );
}
