using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Schemas;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class ProjectionTests
{
    private static readonly Schema Text = Schema.OptionalString;

    [Fact]
    public void Alternating_schemas_are_rebuilt_only_once()
    {
        var usual = new UsualSchemas(isParquet: true);
        Schema[] versions = [.. ((string[])["a", "b"]).Select(name => SchemaBuilder.Struct().Named("t.Value").Field(name, Schema.Int32).Build())];
        var first = usual.Of(versions[0]);

        Assert.NotEqual(versions[0], first);
        Assert.NotEqual(first, usual.Of(versions[1]));
        Assert.Same(first, usual.Of(versions[0]));
    }

    [Theory]
    [InlineData("BACKWARD")]
    [InlineData("FORWARD")]
    public async Task A_record_keeps_its_schema_if_a_projection_would_change_a_value(string compatibility)
    {
        var micros = SchemaBuilder.OfType(SchemaType.Int64).Parameter("logicalType", "timestamp-micros").Optional().Build();
        (Schema Target, Schema Source)[] changes =
        [
            (StructOf("renamed"), StructOf("a")),
            (SchemaBuilder.Array(StructOf("renamed")).Optional().Build(), SchemaBuilder.Array(StructOf("a")).Optional().Build()),
            (Text, Schema.OptionalBytes),
            (Schema.OptionalInt64, micros),
            (Schema.OptionalFloat32, Schema.OptionalInt32),
            (StructOf("string"), Text),
            (SchemaBuilder.Like(Schema.String).Default("x").Build(), SchemaBuilder.Like(Text).Default("x").Build()),
        ];
        foreach (var (target, source) in changes)
            Assert.Equal(2, await CountFilesAsync(compatibility, target, source));
    }

    [Theory]
    [InlineData("BACKWARD")]
    [InlineData("FORWARD")]
    public async Task A_record_is_projected_onto_wider_types_and_additional_fields(string compatibility)
    {
        Assert.Equal(1, await CountFilesAsync(compatibility, Schema.OptionalInt64, Schema.OptionalInt32));
        Assert.Equal(1, await CountFilesAsync(compatibility, StructOf("b", "a"), StructOf("a")));
    }

    [Theory]
    [InlineData("BACKWARD", 2)]
    [InlineData("FULL", 2)]
    [InlineData("FORWARD", 1)]
    public async Task Only_FORWARD_drops_fields(string compatibility, int files) =>
        Assert.Equal(files, await CountFilesAsync(compatibility, StructOf("a"), StructOf("a", "b")));

    private static Schema StructOf(params string[] names) => names.Aggregate(SchemaBuilder.Struct().Optional(), (all, name) => all.Field(name, Text)).Build();

    private static async Task<int> CountFilesAsync(string compatibility, Schema target, Schema source)
    {
        var store = new MemoryStore();
        var task = await TaskDriver.StartAsync(store, ["format.class=AvroFormat", "flush.size=4", $"schema.compatibility={compatibility}"]);
        var (first, second) = (Row(2, target), Row(compatibility == "FORWARD" ? 3 : 1, source));
        await task.PutValuesAsync([first, second, first, second]);
        return store.DataFiles.Count;

        static Struct Row(int version, Schema field) => new(SchemaBuilder.Struct().Named("r").OfVersion(version).Field("f", field).Build());
    }
}
