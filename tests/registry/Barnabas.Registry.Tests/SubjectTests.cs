using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

public sealed class SubjectTests
{
    [Fact]
    public async Task A_permanent_delete_of_latest_does_not_select_a_hidden_version()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", AvroRecord("a"));
        await api.RegisterAsync("s", AvroRecord("a", "b?"));
        await api.ExpectAsync(
            """
            DELETE /subjects/s/versions/latest => 2
            DELETE /subjects/s/versions/latest?permanent=true => 40407
            GET /subjects/s/versions?deleted=true => [1,2]
            """
        );
    }

    [Theory]
    [InlineData("/schemas/ids/2?subject=s", ":.eu:part")]
    [InlineData("/schemas/guids/GUID", ":.eu:part")]
    [InlineData("/schemas/ids/2?subject=:.eu:s", "part")]
    [InlineData("/contexts/.eu/schemas/ids/2", "part")]
    public async Task References_are_qualified_if_the_request_does_not_name_the_context_of_the_schema(string path, string expected)
    {
        await using var api = await RegistryApi.StartAsync();
        await api.RegisterAsync(":.eu:part", RegistryApi.AvroRecord());
        const string Body = """{"schema":"[\"R\"]","references":[{"name":"R","subject":"part","version":1}]}""";
        var registered = await api.JsonAsync("POST /subjects/:.eu:s/versions", Body);
        var schema = await api.JsonAsync($"GET {path.Replace("GUID", (string?)registered["guid"], StringComparison.Ordinal)}");
        Assert.Equal(expected, (string?)schema["references"]![0]!["subject"]);
    }

    [Fact]
    public async Task GetVersionAsync_returns_the_new_schema_of_a_recreated_version()
    {
        await using var api = await StartAsync();
        using var client = new SchemaRegistry.SchemaRegistryClient(new() { Url = api.Http.BaseAddress!.ToString() });
        foreach (var field in (string[])["a", "b"])
        {
            var id = await api.RegisterAsync("s", AvroRecord(field));
            Assert.Equal(id, (await client.GetVersionAsync("s", 1, TestContext.Current.CancellationToken)).Id);
            await api.ExpectAsync("DELETE /subjects/s => [1]\nDELETE /subjects/s?permanent=true => [1]");
        }
    }

    [Fact]
    public async Task Equal_schemas_share_an_id_across_subjects_and_spellings()
    {
        await using var api = await StartAsync();
        Assert.Equal(1, await api.RegisterAsync("a", """{ "type": "string" }"""));
        Assert.Equal(1, await api.RegisterAsync("a", """{"type":"string"}"""));
        Assert.Equal(1, await api.RegisterAsync("dir%2F주문.proto", "\"string\""));
        Assert.Equal(2, await api.RegisterAsync("a", "\"bytes\""));
        var guid = (await api.JsonAsync("POST /subjects/a", new { schema = """{"type":"string"}""" }))["guid"];

        await api.ExpectAsync(
            $$"""
            GET /subjects => ["a","dir/주문.proto"]
            GET /subjects?offset=1&limit=1 => ["dir/주문.proto"]
            GET /subjects?subjectPrefix=a => ["a"]
            GET /subjects/a/versions/ => [1,2]
            GET /subjects/a/versions/latest/schema => "bytes"
            GET /schemas/ids/1?fetchMaxId=true&subject= => {"schema":"\"string\"","maxId":2}
            GET /schemas/ids/2/versions => [{"subject":"a","version":2}]
            GET /schemas/ids/1/subjects => ["a","dir/주문.proto"]
            GET /schemas/guids/{{guid}} => {"subject":"a","version":1,"id":1,"guid":"{{guid}}","schema":"\"string\""}
            GET /schemas/guids/{{guid}}/ids => [{"context":".","id":1}]
            GET /subjects/b/versions/1 => 40401
            GET /subjects/a/versions/3 => 40402
            GET /subjects/a/versions/0 => 42202
            GET /schemas/ids/3 => 40403
            POST /subjects/a {"schema":"\"int\""} => 40403
            """
        );
        Assert.Equal([2, 1], (await api.JsonAsync("GET /schemas?latestOnly=true")).AsArray().Select(schema => (int)schema!["id"]!));
    }

    [Fact]
    public async Task Only_a_permanent_delete_after_a_soft_delete_removes_an_id()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", "\"int\"");
        await api.RegisterAsync("s", "\"long\"");
        await api.ExpectAsync(
            """
            DELETE /subjects/s/versions/2?permanent=true => 40407
            DELETE /subjects/s/versions/latest => 2
            DELETE /subjects/s/versions/2 => 40406
            GET /subjects/s/versions => [1]
            GET /subjects/s/versions?deletedOnly=true => [2]
            GET /schemas/ids/2/schema => "long"
            DELETE /subjects/s?permanent=true => 40405
            DELETE /subjects/s => [1]
            DELETE /subjects/s => 40404
            GET /subjects => []
            GET /subjects?deleted=true => ["s"]
            """
        );
        Assert.Equal(1, await api.RegisterAsync("s", "\"int\""));
        await api.ExpectAsync(
            """
            DELETE /subjects/s => [3]
            DELETE /subjects/s?permanent=true => [2,3]
            DELETE /subjects/s => 40401
            GET /schemas/ids/2 => 40403
            """
        );
        Assert.Equal(3, await api.RegisterAsync("s", "\"int\""));
    }

    [Fact]
    public async Task A_referenced_version_outlives_every_schema_that_needs_it()
    {
        await using var api = await StartAsync();
        var outer = new
        {
            schema = """["null","R"]""",
            references = new[]
            {
                new
                {
                    name = "R",
                    subject = "inner",
                    version = -1,
                },
            },
        };
        Assert.Equal("42201", await api.CallAsync("POST /subjects/outer/versions", outer));
        await api.RegisterAsync("inner", AvroRecord("a"));
        await api.RegisterAsync("outer", outer);
        await api.ExpectAsync(
            """
            GET /subjects/inner/versions/1/referencedby => [2]
            DELETE /subjects/inner => 42206
            DELETE /subjects/inner/versions/1 => 42206
            DELETE /subjects/outer => [1]
            DELETE /subjects/inner => [1]
            DELETE /subjects/inner?permanent=true => 42206
            DELETE /subjects/outer?permanent=true => [1]
            DELETE /subjects/inner?permanent=true => [1]
            """
        );
    }

    [Fact]
    public async Task Lookups_and_normalized_registrations_ignore_the_order_of_properties()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", """{"type":"int","y":1,"x":2}""");
        var reordered = new { schema = """{"x":2,"type":"int","y":1}""" };

        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s", reordered))["id"]!);
        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s/versions?normalize=true", reordered))["id"]!);
    }

    [Fact]
    public async Task Each_context_has_its_own_ids()
    {
        await using var api = await StartAsync();
        Assert.Equal(1, await api.RegisterAsync("a", "\"int\""));
        Assert.Equal(1, await api.RegisterAsync(":.eu:b", "\"long\""));
        await api.ExpectAsync(
            """
            GET /contexts => [".",".eu"]
            GET /schemas/ids/1/schema => "int"
            GET /schemas/ids/1/schema?subject=b => "long"
            GET /schemas/ids/1/schema?subject=:.eu: => "long"
            GET /contexts/.eu/schemas/ids/1/schema => "long"
            GET /contexts/.eu/subjects => [":.eu:b"]
            GET /subjects/:.:a/versions => [1]
            DELETE /contexts/.eu => 42211
            """
        );
    }

    [Fact]
    public void The_GUID_is_the_MD5_of_the_text_and_is_not_copied_to_other_content()
    {
        var original = new State.SchemaContent("JSON", [], [], default).WithText("""{"title":"센서 😀"}""");
        Assert.Equal(new Guid("df85f268-aa96-b2ec-dc41-034f0c551437"), original.ComputeGuid());
        Assert.NotEqual(original.ComputeGuid(), original.WithText("{}").ComputeGuid());
    }

    [Theory]
    [InlineData("Confluent-Accept-Unknown-Properties", "true")]
    [InlineData("Confluent-Client-Version", "python/2.14.0")]
    public async Task A_lookup_by_ID_returns_the_GUID_to_a_client_that_accepts_new_fields(string header, string value)
    {
        await using var api = await StartAsync();
        api.Http.DefaultRequestHeaders.Add(header, value);
        var registered = await api.JsonAsync("POST /subjects/s/versions", new { schema = AvroRecord() });
        Assert.Equal((Guid)registered["guid"]!, (Guid)(await api.JsonAsync("GET /schemas/ids/1?subject=s"))["guid"]!);
    }

    [Fact]
    public async Task Metadata_is_inherited_merged_and_selects_the_compatibility_group()
    {
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /config/s", new { compatibilityGroup = "major", defaultMetadata = new { properties = new { owner = "shop" } } });
        await api.RegisterAsync("s", new { schema = "\"int\"", metadata = new { properties = new { major = "1" } } });
        await api.RegisterAsync("s", "\"long\"");
        Assert.Equal("409", await api.CallAsync("POST /subjects/s/versions", new { schema = "\"string\"" }));
        await api.RegisterAsync("s", new { schema = "\"string\"", metadata = new { properties = new { major = "2" } } });

        var found = await api.JsonAsync("GET /subjects/s/metadata?key=major&value=1");
        Assert.Equal((2, """{"properties":{"major":"1","owner":"shop"}}"""), ((int)found["version"]!, found["metadata"]!.ToJsonString()));
    }
}
