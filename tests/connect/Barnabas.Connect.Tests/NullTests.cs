using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Tests;

/// <summary>A null stays null, and only a missing value gets its field's default.</summary>
public sealed class NullTests
{
    private static readonly Schema Status = SchemaBuilder.OfType(SchemaType.String).Optional().Default("new").Build();
    private static readonly Schema Order = SchemaBuilder.Struct().Field("id", Schema.Int64).Field("status", Status).Build();

    [Fact]
    public void A_struct_distinguishes_a_null_from_an_unset_field()
    {
        var (unset, cleared) = (new Struct(Order), new Struct(Order).Put("status", null));
        Assert.Equal("new", unset.Get("status"));
        Assert.Null(unset.GetWithoutDefault(Order.Field("status")!));
        Assert.Null(cleared.Get("status"));
        Assert.NotEqual(unset, cleared);
    }

    [Theory]
    [InlineData("""{"id":1,"status":null}""", null, null)]
    [InlineData("""{"id":1}""", null, "new")]
    [InlineData("""{"id":1,"status":null}""", "true", "new")]
    public void JsonConverter_reads_the_default_only_for_a_missing_field_or_on_request(string payload, string? replaces, string? expected)
    {
        var converter = new JsonConverter();
        converter.Configure(replaces is null ? [] : new Dictionary<string, string> { ["replace.null.with.default"] = replaces });
        var record = Encoding.UTF8.GetString(converter.FromConnectData("t", ConnectHeaders.Empty, Order, new Struct(Order).Put("id", 1L))!);
        var bytes = Encoding.UTF8.GetBytes(record.Replace("""{"id":1,"status":"new"}""", payload, StringComparison.Ordinal));
        // The second record uses the cached schema.
        for (var i = 0; i < 2; i++)
            Assert.Equal(expected, ((Struct)converter.ToConnectData("t", ConnectHeaders.Empty, bytes).Value!).Get("status"));
    }

    [Fact]
    public void A_key_with_a_null_differs_from_the_key_with_the_default_which_keeps_its_bytes()
    {
        var converter = new JsonConverter();
        converter.Configure(new Dictionary<string, string> { ["schemas.enable"] = "false" }, isKey: true);
        Assert.Equal("""{"id":1,"status":"new"}""", Write(new Struct(Order)));
        Assert.Equal("""{"id":1,"status":null}""", Write(new Struct(Order).Put("status", null)));

        string Write(Struct key) => Encoding.UTF8.GetString(converter.FromConnectData("t", ConnectHeaders.Empty, Order, key.Put("id", 1L))!);
    }

    [Theory]
    [InlineData("Cast$Value", "spec=id:string")]
    [InlineData("Flatten$Value", "delimiter=_")]
    [InlineData("HeaderFrom$Value", "fields=id|headers=id|operation=move")]
    [InlineData("InsertField$Value", "topic.field=topic")]
    [InlineData("MaskField$Value", "fields=id")]
    [InlineData("ReplaceField$Value", "exclude=id")]
    [InlineData("SetSchemaMetadata$Value", "schema.name=order")]
    [InlineData("TimestampConverter$Value", "field=id|target.type=Timestamp")]
    [InlineData("ValueToKey", "fields=status")]
    public void A_transform_keeps_a_null_and_the_default_of_an_unset_field(string name, string settings)
    {
        Assert.Null(Apply(name, settings, new Struct(Order).Put("id", 1L).Put("status", null)).Get("status"));
        Assert.Equal("new", Apply(name, settings, new Struct(Order).Put("id", 1L)).Get("status"));
    }

    [Fact]
    public void Flatten_gives_the_fields_of_a_null_struct_no_default()
    {
        var schema = SchemaBuilder.Struct().Field("before", SchemaBuilder.Copy(Order).Optional().Build()).Build();
        Assert.Null(Apply("Flatten$Value", "delimiter=_", new Struct(schema)).Get("before_status"));
    }

    private static Struct Apply(string name, string settings, Struct value)
    {
        var transform = TransformationCatalog.Create("org.apache.kafka.connect.transforms." + name)!;
        transform.Configure(settings.Split('|').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]));
        var result = transform.Apply(
            new SourceRecord
            {
                Topic = "t",
                ValueSchema = value.Schema,
                Value = value,
            }
        )!;
        return (Struct)(result.Key ?? result.Value)!;
    }
}
