using System.Net;
using Barnabas.SchemaRegistry;
using Barnabas.Testing;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Tests;

public sealed class SchemaRouteTests
{
    [Theory]
    [InlineData(SchemaType.Avro, """{"type":"record","name":"O","fields":[{"name":"price","type":["null","int"]}]}""", "Avro #1", "020E")]
    [InlineData(SchemaType.Json, """{"type":"object","properties":{"price":{"type":"integer"}}}""", "JSON Schema #1", "7B227072696365223A377D")]
    [InlineData(SchemaType.Protobuf, """syntax = "proto3"; message O { int32 price = 1; }""", "Protobuf #1 or Int64", "000807")]
    public async Task Records_are_produced_decoded_and_searched_by_schema(SchemaType type, string schema, string label, string hex)
    {
        await using var registry = await TestSchemaRegistry.StartAsync();
        using var client = new SchemaRegistryClient(new() { Url = registry.Url });
        await using var console = await TestConsole.StartAsync(registry: client);
        await client.RegisterAsync("orders-value", new(schema, type));
        await console.ChangeAsync(HttpMethod.Post, "topics", new() { ["name"] = "orders" }, ConsoleJson.Default.Texts);
        await ProduceAsync("3");
        await ProduceAsync("7");
        var (status, error) = await ProduceAsync("\"high\"");
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("price", error, StringComparison.Ordinal);

        var found = await console.AskAsync("topics/orders/records?path=price%3E5", ConsoleJson.Default.FoundRecords);
        Assert.Equal(("""{"price":7}""", label, 2), (Assert.Single(found.Records).Value.Text, found.Records[0].Value.Format, found.Total));
        Assert.Equal(
            "0000000001" + hex,
            (await console.AskAsync("topics/orders/records/0/1?valueFormat=hex", ConsoleJson.Default.RecordWay)).Record.Value.Text
        );

        Task<(HttpStatusCode, string)> ProduceAsync(string price)
        {
            var record = new NewRecordForm(0, "key", $$"""{"price":{{price}}}""", RecordForm.Text, null) { ValueSchema = new("orders-value", null, null) };
            return console.ChangeAsync(HttpMethod.Post, "topics/orders/records", record, ConsoleJson.Default.NewRecordForm);
        }
    }

    [Fact]
    public async Task Unknown_Protobuf_fields_are_labelled_but_extensions_are_not()
    {
        const string schema = """
            syntax = "proto2";
            import "google/protobuf/any.proto";
            message O { optional O next = 1; extensions 2; optional google.protobuf.Any any = 4; }
            extend O { optional int32 extra = 2; }
            """;
        await using var registry = await TestSchemaRegistry.StartAsync();
        using var client = new SchemaRegistryClient(new() { Url = registry.Url });
        await using var console = await TestConsole.StartAsync(registry: client);
        await client.RegisterAsync("orders-value", new(schema, SchemaType.Protobuf));
        await console.ChangeAsync(HttpMethod.Post, "topics", new() { ["name"] = "orders" }, ConsoleJson.Default.Texts);
        foreach (var fields in (string[])["0A00", "1007", "1807", "0A021807", "22080A022F4F12021007", "22080A022F4F12021807"])
        {
            var record = new NewRecordForm(0, null, "000000000100" + fields, RecordForm.Hex, null);
            await console.ChangeAsync(HttpMethod.Post, "topics/orders/records", record, ConsoleJson.Default.NewRecordForm);
        }
        var found = await console.AskAsync("topics/orders/records?from=oldest", ConsoleJson.Default.FoundRecords);
        Assert.Equal([false, false, true, true, false, true], found.Records.Select(row => row.Value.HasUnknownFields));
    }

    [Fact]
    public async Task Producing_with_a_version_of_a_recreated_subject_uses_the_new_schema()
    {
        await using var registry = await TestSchemaRegistry.StartAsync();
        using var client = new SchemaRegistryClient(new() { Url = registry.Url });
        using var http = new HttpClient { BaseAddress = new Uri($"{registry.Url}") };
        await using var console = await TestConsole.StartAsync(registry: client);
        await console.ChangeAsync(HttpMethod.Post, "topics", new() { ["name"] = "orders" }, ConsoleJson.Default.Texts);
        var record = new NewRecordForm(0, null, "1", RecordForm.Text, null) { ValueSchema = new("orders-value", 1, null) };
        foreach (var type in (string[])["int", "long"])
        {
            await client.RegisterAsync("orders-value", new($"\"{type}\"", SchemaType.Avro));
            await console.ChangeAsync(HttpMethod.Post, "topics/orders/records", record, ConsoleJson.Default.NewRecordForm);
            foreach (var query in (string[])["", "?permanent=true"])
                (await http.DeleteAsync(new Uri("subjects/orders-value" + query, UriKind.Relative))).EnsureSuccessStatusCode();
        }
        var found = await console.AskAsync("topics/orders/records?from=oldest&valueFormat=hex", ConsoleJson.Default.FoundRecords);
        Assert.Equal(["000000000102", "000000000202"], found.Records.Select(row => row.Value.Text));
    }

    [Fact]
    public async Task A_subject_with_special_characters_is_checked_evolved_compared_and_deleted()
    {
        const string subject = "shop/주문 %2F.avsc";
        var path = "schemas/" + Uri.EscapeDataString(subject);
        await using var registry = await TestSchemaRegistry.StartAsync();
        using var client = new SchemaRegistryClient(new() { Url = registry.Url });
        await using var console = await TestConsole.StartAsync(registry: client);
        Assert.Equal(HttpStatusCode.OK, (await PostAsync("versions", "long")).Status);
        Assert.Contains("\"isCompatible\":false", (await PostAsync("compatibility", "int")).Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Conflict, (await PostAsync("versions", "int")).Status);
        await console.ChangeAsync(HttpMethod.Put, path + "/config", new("FORWARD"), RecordsJson.Default.CompatibilityForm);
        Assert.Equal(HttpStatusCode.OK, (await PostAsync("versions", "int")).Status);

        var detail = await console.AskAsync(path + "?compare=1", RecordsJson.Default.SubjectDetail);
        Assert.Equal((2, "FORWARD"), (detail.Version, detail.Compatibility));
        Assert.Equal([new('-', "\"long\""), new('+', "\"int\"")], detail.Diff!);
        await console.SendAsync($"/api/{path}/versions/2", HttpMethod.Delete);
        Assert.Equal([new(subject, "AVRO", 1, 1)], (await console.AskAsync("schemas?text=SHOP", RecordsJson.Default.SubjectList)).Rows);
        await console.SendAsync($"/api/{path}", HttpMethod.Delete);
        Assert.Equal(HttpStatusCode.NotFound, (await console.SendAsync($"/api/{path}")).StatusCode);

        Task<(HttpStatusCode Status, string Text)> PostAsync(string action, string type) =>
            console.ChangeAsync(HttpMethod.Post, $"{path}/{action}", new($"\"{type}\"", "AVRO", null), RecordsJson.Default.SchemaForm);
    }

    [Theory]
    [InlineData("a\nb\nc\nd", "a\nc\nx\nd\n", " a-b c+x d")]
    [InlineData("a", "a\r\na", " a+a")]
    public void LineDiff_marks_only_changed_lines(string before, string after, string expected) =>
        Assert.Equal(expected, string.Concat(LineDiff.Compare(before, after).Select(line => line.Sign + line.Text)));
}
