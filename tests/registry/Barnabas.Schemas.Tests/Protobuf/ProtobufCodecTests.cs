using System.Text;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas.Protobuf;
using static Barnabas.Schemas.Tests.Protobuf.Protos;

namespace Barnabas.Schemas.Tests.Protobuf;

public sealed class ProtobufCodecTests
{
    private static readonly ProtobufSchema s_all = Parse(ReadSample("proto3"));

    [Theory]
    [InlineData("""{"first_name":"a","i32":"7","i64":1e3,"u32":2.0,"inner":null}""", """{"i32":7,"i64":"1000","u32":2,"firstName":"a"}""")]
    [InlineData("""{"data":"-_8","color":2,"amount":"NaN"}""", """{"amount":"NaN","data":"+/8=","color":"RED"}""")]
    [InlineData("""{"time":"2024-01-01T09:00:00.5+09:00"}""", """{"time":"2024-01-01T00:00:00.500Z"}""")]
    [InlineData("""{"any":{"value":"CAE=","@type":"x/Unknown"}}""", """{"any":{"@type":"x/Unknown","value":"CAE="}}""")]
    [InlineData("""{"byName":{"a":1,"b":2,"a":3}}""", """{"byName":{"a":"3","b":"2"}}""")]
    public void Alternative_JSON_spellings_are_accepted(string input, string expected) => Assert.Equal(expected, Decode(s_all, Encode(s_all, input)));

    [Theory]
    [InlineData("""{"inners":[{},{"txt":1}]}""", "Field 'inners[1].txt': shop.v3.All.Inner has no such field")]
    [InlineData("""{"i32":2147483648}""", "Field 'i32': 2147483648 is not a valid int32")]
    [InlineData("""{"i64":1.5}""", "'i64'")]
    [InlineData("""{"u64":-1}""", "'u64'")]
    [InlineData("""{"ratio":1e39}""", "'ratio'")]
    [InlineData("""{"firstName":1}""", "'firstName'")]
    [InlineData("""{"data":"?"}""", "base64")]
    [InlineData("""{"color":"PINK"}""", "'color'")]
    [InlineData("""{"packed":[null]}""", "'packed[0]'")]
    [InlineData("""{"map":{"x":0}}""", "sint64 key")]
    [InlineData("""{"time":"2024-01-01T00:00:00"}""", "'time'")]
    [InlineData("""{"message":"","inner":{}}""", "has both 'message' and 'inner'")]
    [InlineData("""{"firstName":"a","first_name":"b"}""", "set twice")]
    [InlineData("[]", "not a valid object")]
    [InlineData("{", "not valid JSON")]
    public void Invalid_JSON_is_rejected_with_the_field(string json, string reason) => AssertRejected(reason, () => Encode(s_all, json));

    [Fact]
    public void Missing_required_field_is_rejected() => AssertRejected("'All.id' is missing", () => Encode(Parse(ReadSample("proto2")), "{}"));

    [Theory]
    [InlineData("00 0801 0802", """{"i32":2}""")]
    [InlineData("00 A00102 A2010104", """{"packed":[1,2]}""")]
    [InlineData("00 9A0100 9201030A0161 9201021200", """{"inner":{"text":"a","all":{}}}""")]
    [InlineData("00 C03E01 C23E0161 C33E0801C43E 0803", """{"i32":3}""")]
    public void Decoding_merges_occurrences_and_skips_unknown_fields(string hex, string expected) => Assert.Equal(expected, Decode(s_all, Hex(hex)));

    [Theory]
    [InlineData("", "indexes")]
    [InlineData("0208", "no message at the indexes [4]")]
    [InlineData("00 72FFFFFFFF0F", "truncated")]
    [InlineData("00 7201FF", "UTF-8")]
    [InlineData("00 0A00", "'All.i32' has the wire type")]
    [InlineData("00 00", "field number")]
    public void Malformed_payload_is_rejected(string hex, string reason) => AssertRejected(reason, () => Decode(s_all, Hex(hex)));

    [Fact]
    public void Readable_style_includes_defaults_of_fields_without_presence() =>
        Assert.Equal(
            """{"a":0,"c":[]}""",
            Proto3("message M { int32 a = 1; optional int32 b = 2; repeated M c = 3; M d = 4; }").DecodeToJson(Hex("00"), JsonStyle.Readable)
        );

    [Fact]
    public void Message_indexes_are_read_with_and_without_map_entries()
    {
        Assert.Equal(Hex("040000 0A0161"), s_all.EncodeFromJson("""{"text":"a"}""", JsonStyle.Standard, "All.Inner"));
        Assert.Equal("""{"text":"a"}""", Decode(s_all, Hex("040000 0A0161")));
        Assert.Equal("""{"text":"a"}""", Decode(s_all, Hex("040006 0A0161")));
        AssertRejected("no message named", () => s_all.EncodeFromJson("{}", JsonStyle.Standard, "google.protobuf.Empty"));
    }

    [Theory]
    [InlineData("proto3", "All.Inner")]
    [InlineData("edition2024", "Outer")]
    public void Client_finds_a_message_at_the_same_indexes_in_every_form(string sample, string name)
    {
        var schema = Parse(ReadSample(sample));
        foreach (var text in new[] { schema.CanonicalText, schema.NormalizedText, schema.Format("serialized") })
            Assert.Equal(ProtobufSchema.EncodeIndexes(schema.GetMessage(name)), MessageIndexes.Write(MessageTable.Of(new(text, schema.Type)).Find(name)));
    }

    [Fact]
    public void Well_known_name_with_other_fields_is_an_ordinary_message() =>
        Assert.Equal("""{"seconds":"a"}""", Decode(Proto3("package google.protobuf; message Timestamp { string seconds = 1; }"), Hex("00 0A0161")));

    [Fact]
    public void Depth_memory_and_output_are_limited()
    {
        var schema = Proto3($"message M {{ repeated M list = 1; M m = 2; int32 {Repeat("a", 1000)} = 3; }}");
        AssertRejected("nested more than", () => Decode(schema, Hex("00" + Repeat("7B", 100_000))));
        AssertRejected("nested more than", () => Encode(schema, Repeat("{\"m\":", 150) + "{}" + Repeat("}", 150)));
        AssertRejected("of memory", () => Decode(schema, Hex("00" + Repeat("0A00", 600_000))));
        AssertRejected("as JSON", () => schema.DecodeToJson(Hex("00" + Repeat("0A00", 80_000)), JsonStyle.Readable));
    }

    [Fact]
    public void Mutated_input_throws_only_InvalidDataException()
    {
        const string Json = """
            {"i64":-1,"data":"AAE=","packed":[1],"byFlag":{"true":{"text":"a"}},"time":"2024-01-01T00:00:00.1Z","mask":"aB","struct":{"a":[null,1]},
             "any":{"@type":"/google.protobuf.Duration","value":"-1.5s"}}
            """;
        var (text, payload) = (Encoding.UTF8.GetBytes(Json), Encode(s_all, Json));
        foreach (var seed in FuzzSeeds.From(1))
        {
            var mutator = new Mutator(seed);
            for (var i = 0; i < 10_000; i++)
            {
                var error = Record.Exception(() =>
                    Decode(s_all, i % 2 == 0 ? mutator.Mutate(payload) : Encode(s_all, Encoding.UTF8.GetString(mutator.Mutate(text))))
                );
                Assert.True(error is null or InvalidDataException, $"Seed {seed}: {error}");
            }
        }
    }

    private static byte[] Encode(ProtobufSchema schema, string json) => schema.EncodeFromJson(json, JsonStyle.Standard, null);

    private static string Decode(ProtobufSchema schema, byte[] payload) => schema.DecodeToJson(payload, JsonStyle.Standard);

    private static byte[] Hex(string text) => Convert.FromHexString(text.Replace(" ", ""));

    private static void AssertRejected(string reason, Func<object> action) => Assert.Contains(reason, Assert.Throws<InvalidDataException>(action).Message);
}
