using System.Buffers.Binary;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.SchemaRegistry;
using Barnabas.Testing;
using Format = Barnabas.SchemaRegistry.SchemaType;

namespace Barnabas.Connect.Schemas.Tests;

/// <summary>A source continues a topic whose schemas another converter registered.</summary>
public sealed class MigrationTests : IAsyncLifetime
{
    private const string Avro = """
        {"type":"record","name":"Key","fields":[{"name":"shop","type":"long"},{"name":"id","type":{"type":"bytes","scale":0,"precision":64,
        "connect.version":1,"connect.parameters":{"scale":"0"},"connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"}}],
        "connect.name":"Key"}
        """;
    private const string Json = """
        {"type":"object","title":"Key","properties":{"id":{"type":"string","title":"org.apache.kafka.connect.data.Decimal","connect.index":1,
        "connect.version":1,"connect.type":"bytes","connect.parameters":{"connect.decimal.precision":"9","scale":"0"}},
        "shop":{"type":"integer","connect.index":0,"connect.type":"int64"}}}
        """;
    private const string Protobuf = """
        syntax = "proto3"; import "confluent/type/decimal.proto"; option java_package = "shop";
        message Key {
          int64 shop = 1;
          confluent.type.Decimal id = 2 [(confluent.field_meta) = { params: [{ value: "9", key: "precision" }, { value: "0", key: "scale" }] }];
        }
        """;

    private TestSchemaRegistry _registry = null!;
    private SchemaRegistryClient _client = null!;

    public async ValueTask InitializeAsync() => _client = new(new() { Url = (_registry = await TestSchemaRegistry.StartAsync()).Url });

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _registry.DisposeAsync();
    }

    [Theory]
    [InlineData(Format.Avro, Avro)]
    [InlineData(Format.Json, Json)]
    [InlineData(Format.Protobuf, Protobuf)]
    public async Task A_key_keeps_the_ID_of_an_equivalent_version(Format format, string registered)
    {
        await SendAsync(HttpMethod.Put, "/config", """{"compatibility":"NONE"}""");
        var id = await _client.RegisterAsync("t-key", new(registered, format));
        await _client.RegisterAsync("t-key", new("\"int\"", Format.Avro));
        await _client.RegisterAsync("t-key", new(registered.Replace("shop", "store", StringComparison.Ordinal), format));
        await SendAsync(HttpMethod.Delete, "/subjects/t-key/versions/2", "");

        Assert.Equal(id, await WriteAsync(format, isKey: true));
        Assert.Equal(id, await WriteAsync(format, isKey: true, registers: false));
        await SendAsync(HttpMethod.Put, "/mode", """{"mode":"READONLY"}""");
        Assert.Equal(id, await WriteAsync(format, isKey: true));
    }

    [Fact]
    public async Task A_value_reuses_a_version_without_a_precision() =>
        Assert.Equal(await _client.RegisterAsync("t-value", new(Avro, Format.Avro)), await WriteAsync(Format.Avro, isKey: false));

    [Theory]
    [InlineData(Format.Avro)]
    [InlineData(Format.Json)]
    [InlineData(Format.Protobuf)]
    public async Task A_key_keeps_its_ID_when_its_column_is_widened(Format format) =>
        Assert.Equal(await WriteAsync(format, isKey: true, precision: 9), await WriteAsync(format, isKey: true, precision: 12));

    [Fact]
    public async Task A_key_keeps_the_ID_of_the_newest_soft_deleted_version()
    {
        await _client.RegisterAsync("t-key", new(Protobuf + "option go_package = 'shop';", Format.Protobuf));
        var id = await _client.RegisterAsync("t-key", new(Protobuf, Format.Protobuf));
        await SendAsync(HttpMethod.Delete, "/subjects/t-key", "");
        Assert.Equal(id, await WriteAsync(Format.Protobuf, isKey: true));
    }

    [Fact]
    public async Task A_key_does_not_move_to_a_later_version_with_its_precision()
    {
        var id = await WriteAsync(Format.Avro, isKey: true);
        await _client.RegisterAsync("t-key", await _client.GetSchemaAsync(await WriteAsync(Format.Avro, isKey: false)));
        await Assert.ThrowsAsync<DependencyException>(() => WriteAsync(Format.Avro, isKey: true));
        await SendAsync(HttpMethod.Delete, "/subjects/t-key/versions/2", "");
        Assert.Equal(id, await WriteAsync(Format.Avro, isKey: true));
    }

    [Fact]
    public async Task A_key_declares_a_precision_above_the_default() =>
        Assert.Contains("\"precision\":78", (await _client.GetSchemaAsync(await WriteAsync(Format.Avro, isKey: true, precision: 78))).Text);

    [Fact]
    public async Task A_key_with_several_equivalent_IDs_fails_the_task()
    {
        await _client.RegisterAsync("t-key", new(Protobuf, Format.Protobuf));
        await _client.RegisterAsync("t-key", new(Protobuf + "option go_package = 'shop';", Format.Protobuf));
        Assert.Contains("IDs 2, 1", (await Assert.ThrowsAsync<DependencyException>(() => WriteAsync(Format.Protobuf, isKey: true))).Message);
    }

    [Fact]
    public async Task An_equivalent_version_does_not_bypass_the_rules_of_the_latest()
    {
        await _client.RegisterAsync("t-value", new(Protobuf, Format.Protobuf));
        await SendAsync(HttpMethod.Post, "/subjects/t-value/versions", """{"ruleSet":{"domainRules":[{"name":"r","type":"ENCRYPT"}]}}""");
        Assert.Contains("data rules", (await Assert.ThrowsAsync<DependencyException>(() => WriteAsync(Format.Protobuf, isKey: false))).Message);
    }

    [Fact]
    public async Task A_value_gets_a_version_for_each_precision()
    {
        foreach (var precision in (int[])[9, 12])
            Assert.Contains($"\"precision\":{precision}", (await _client.GetSchemaAsync(await WriteAsync(Format.Avro, isKey: false, precision))).Text);
    }

    [Fact]
    public async Task An_equivalent_version_does_not_bypass_a_configured_rule_unless_it_is_disabled()
    {
        await _client.RegisterAsync("t-key", new(Avro, Format.Avro));
        await SendAsync(HttpMethod.Put, "/config", """{"overrideRuleSet":{"domainRules":[{"name":"r","type":"ENCRYPT"}]}}""");
        Assert.Contains("data rules", (await Assert.ThrowsAnyAsync<ConnectException>(() => WriteAsync(Format.Avro, isKey: true))).Message);
        await SendAsync(HttpMethod.Put, "/config", """{"overrideRuleSet":{"domainRules":[{"name":"r","type":"ENCRYPT","disabled":true}]}}""");
        await SendAsync(HttpMethod.Delete, "/subjects/t-key/versions/2", "");
        Assert.Equal(3, await WriteAsync(Format.Avro, isKey: true));
    }

    [Fact]
    public void The_precision_does_not_change_the_output_of_JsonConverter()
    {
        var converter = new JsonConverter();
        converter.Configure(new Dictionary<string, string>(), isKey: true);
        Assert.Equal(Serialize(Key(null)), Serialize(Key(9)));

        byte[]? Serialize(Struct key) => converter.FromConnectData("t", ConnectHeaders.Empty, key.Schema, key);
    }

    private static Struct Key(int? precision)
    {
        var (shop, id) = (SchemaBuilder.Like(Schema.Int64).Parameter("mysql.type", "bigint unsigned"), LogicalTypes.DecimalBuilder(0));
        id.Precision = precision;
        var schema = SchemaBuilder.Struct().Named("Key").Field("shop", shop.Build()).Field("id", id.Build()).Build();
        return new Struct(schema).Put("shop", 1L).Put("id", BigDecimal.Parse("7"));
    }

    private async Task<int> WriteAsync(Format format, bool isKey, int precision = 9, bool registers = true)
    {
        var converter = SchemaConverters.All.Single(pair => pair.Key.Contains($".{format}", StringComparison.Ordinal)).Value();
        using var owner = (IDisposable)converter;
        converter.Configure(new Dictionary<string, string> { ["schema.registry.url"] = _registry.Url, ["auto.register.schemas"] = $"{registers}" }, isKey);
        var key = Key(precision);
        return BinaryPrimitives.ReadInt32BigEndian((await converter.FromConnectDataAsync("t", ConnectHeaders.Empty, key.Schema, key, default)).AsSpan(1));
    }

    private async Task SendAsync(HttpMethod method, string path, string body)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(method, _registry.Url + path) { Content = new StringContent(body, null, "application/json") };
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }
}
