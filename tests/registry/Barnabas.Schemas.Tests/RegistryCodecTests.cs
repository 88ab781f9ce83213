using System.Globalization;
using System.Net;
using System.Text.Json;
using Barnabas.SchemaRegistry;
using static Barnabas.Schemas.Tests.TestSchemas;

namespace Barnabas.Schemas.Tests;

public sealed class RegistryCodecTests
{
    private const string GuidHex = "00112233445566778899AABBCCDDEEFF";
    private const string GuidText = "00112233-4455-6677-8899-aabbccddeeff";

    [Theory]
    [InlineData("0000000102AA", "", "258", "AA")]
    [InlineData($"01{GuidHex}AA", "", GuidText, "AA")]
    [InlineData("0000000001", $"01{GuidHex}", GuidText, "0000000001")]
    [InlineData("AA", $"01{GuidHex}0202", GuidText, "0202AA")]
    [InlineData("00000001", "", null, "00000001")]
    [InlineData("0000000001", "01", null, "0000000001")]
    public void Schema_ID_is_read_from_the_header_or_the_data(string data, string header, string? expectedId, string expectedPayload)
    {
        var isFound = SchemaId.TryRead(Convert.FromHexString(data), Convert.FromHexString(header), out var id, out var payload);
        Assert.Equal((expectedId, expectedPayload), (isFound ? id.ToString() : null, Convert.ToHexString(payload.Span)));
    }

    [Fact]
    public async Task References_are_resolved_once_in_the_context_of_the_subject()
    {
        using var registry = new ChainRegistry();
        var schema = await registry.Codec.GetAsync(new(2), ":.eu:orders", default);
        Assert.Equal("0000000002020200", Convert.ToHexString(schema.EncodeFromJson("""{"f":{"f":{"f":null}}}""", JsonStyle.Readable, null)));
        Assert.Same(schema, await registry.Codec.GetAsync(new(2), ":.eu:orders", default));
        Assert.Equal(["/schemas/ids/2", "/subjects/:.eu:chain/versions/1", "/subjects/:.eu:chain/versions/0"], registry.Paths);
    }

    [Fact]
    public async Task New_schema_uses_the_current_content_of_a_recreated_reference()
    {
        using var registry = new ChainRegistry();
        await registry.Codec.GetAsync(new(1), null, default);
        registry.FieldName = "g";
        var schema = await registry.Codec.GetAsync(new(2), null, default);
        Assert.Equal("000000000202020200", Convert.ToHexString(schema.EncodeFromJson("""{"g":{"g":{"g":{"g":null}}}}""", JsonStyle.Readable, null)));
    }

    [Fact]
    public async Task Long_reference_chain_is_rejected()
    {
        using var registry = new ChainRegistry();
        Assert.Equal("R100", (await registry.Codec.GetVersionAsync("chain", 100, default)).Schema.RecordName);
        await Assert.ThrowsAsync<InvalidSchemaException>(() => registry.Codec.GetVersionAsync("chain", 101, default));
    }

    [Fact]
    public void Schema_with_data_rules_is_not_used_for_encoding()
    {
        var schema = new ResolvedSchema(new(1), new("\"int\"", SchemaType.Avro) { HasRules = true }, ParseAvro("'int'"));
        Assert.Throws<InvalidDataException>(() => schema.EncodeFromJson("1", JsonStyle.Standard, null));
    }

    /// <summary>An in-memory registry in which schema N refers to schema N - 1.</summary>
    private sealed class ChainRegistry : HttpMessageHandler
    {
        public RegistryCodec Codec => field ??= new(new(new() { Url = "http://registry.invalid", Handler = this }));

        public string FieldName { get; set; } = "f";

        public List<string> Paths { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Paths.Add(request.RequestUri!.LocalPath);
            var id = int.Parse(request.RequestUri.Segments[^1], CultureInfo.InvariantCulture);
            var schema = JsonEncodedText.Encode(Quoted(AvroRecord($"R{id}", $"{{'name':'{FieldName}','type':['null','R{Math.Max(id - 1, 0)}']}}")));
            var reference = id == 0 ? "" : $"{{'name':'R{id - 1}','subject':'chain','version':{id - 1}}}";
            var body = Quoted($"{{'subject':'chain','version':{id},'id':{id},'schema':'{schema}','references':[{reference}]}}");
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(body) });
        }
    }
}
