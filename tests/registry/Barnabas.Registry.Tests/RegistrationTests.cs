using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

public sealed class RegistrationTests
{
    [Fact]
    public async Task Java_clients_receive_newer_fields_only_if_they_opt_in()
    {
        await using var api = await StartAsync();
        api.Http.DefaultRequestHeaders.Add("User-Agent", "Java/1.8.0_402");
        await api.ExpectAsync(
            """
            POST /subjects/s/versions {"schema":"\"int\""} => {"id":1}
            GET /subjects/s/versions/latest => {"subject":"s","version":1,"id":1,"schema":"\"int\""}
            """
        );
        Assert.NotNull((await api.JsonAsync("POST /subjects/s?normalize=false", new { schema = "\"int\"" }))["guid"]);
        api.Http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        Assert.NotNull((await api.JsonAsync("POST /subjects/s/versions", new { schema = "\"int\"" }))["guid"]);
    }

    [Fact]
    public async Task An_import_keeps_the_guid_and_the_soft_delete()
    {
        const string Id = "11111111-2222-3333-4444-555555555555";
        const string Exported = $$"""{"subject":"s","version":2,"id":7,"guid":"{{Id}}","schema":"\"int\"","deleted":true}""";
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /mode", new { mode = "IMPORT" });
        await api.JsonAsync("POST /subjects/s/versions", Exported);
        await api.JsonAsync("POST /subjects/s/versions", Exported);
        await api.ExpectAsync(
            $$"""
            GET /schemas?deleted=true => [{{Exported}}]
            GET /subjects => []
            GET /schemas/guids/{{Id}} => {{Exported}}
            POST /subjects/t/versions {"id":8,"guid":"{{Id}}","schema":"\"long\""} => 42205
            """
        );
    }

    [Fact]
    public async Task An_import_keeps_an_earlier_soft_deleted_version_of_the_same_schema()
    {
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /mode", new { mode = "IMPORT" });
        await api.JsonAsync("POST /subjects/s/versions", """{"version":1,"id":7,"schema":"\"int\"","deleted":true}""");
        await api.JsonAsync("POST /subjects/s/versions", """{"version":2,"id":7,"schema":"\"int\""}""");
        Assert.Equal("[1,2]", await api.CallAsync("GET /subjects/s/versions?deleted=true"));
    }

    [Fact]
    public async Task The_version_property_follows_the_version_and_does_not_cause_duplicates()
    {
        await using var api = await StartAsync();
        Assert.Equal(1, await api.RegisterAsync("s", Versioned("0")));
        Assert.Equal(2, await api.RegisterAsync("s", AvroRecord("a?")));
        Assert.Equal(2, (int)(await api.JsonAsync("GET /subjects/s/metadata?key=confluent:version&value=2"))["id"]!);
        Assert.Equal(1, await api.RegisterAsync("s", AvroRecord()));
        Assert.Equal(1, await api.RegisterAsync("s", Versioned("0")));
        Assert.Equal("42201", await api.CallAsync("POST /subjects/s/versions", Versioned("9")));
        Assert.Equal(3, await api.RegisterAsync("s", Versioned("3")));

        static object Versioned(string number) => new { schema = AvroRecord(), metadata = new { properties = Properties($"confluent:version={number}") } };
    }

    [Fact]
    public async Task A_producer_keeps_its_old_version_after_the_metadata_changes_unless_that_would_bypass_override_rules()
    {
        await using var api = await StartAsync();
        var old = await api.RegisterAsync("s", new { schema = "\"int\"", metadata = new { properties = new { release = "1" } } });
        await api.RegisterAsync("s", new { schema = "\"long\"", metadata = new { properties = new { release = "2" } } });

        Assert.Equal(old, await api.RegisterAsync("s", "\"int\""));
        await api.ExpectAsync(
            """
            GET /subjects/s/versions => [1,2]
            POST /subjects/s/versions {"schema":"\"int\"","metadata":{"properties":{"release":"3"}}} => 409
            """
        );

        await api.CallAsync("PUT /config", """{"overrideRuleSet":{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD","name":"encrypt"}]}}""");
        await api.ExpectAsync("""POST /subjects/s/versions {"schema":"\"int\""} => 409""");
    }

    [Theory]
    [InlineData("READWRITE")]
    [InlineData("READONLY")]
    public async Task An_old_producer_does_not_make_its_compatible_schema_the_latest(string mode)
    {
        await using var api = await StartAsync();
        var old = await api.RegisterAsync("s", new { schema = AvroRecord("a"), metadata = new { properties = new { release = "1" } } });
        await api.CallAsync("PUT /config", """{"compatibility":"NONE"}""");
        await api.RegisterAsync("s", new { schema = AvroRecord("b"), ruleSet = new { } });
        await api.CallAsync("PUT /mode", new { mode });

        Assert.Equal(old, await api.RegisterAsync("s", AvroRecord("a")));
        await api.ExpectAsync("GET /subjects/s/versions => [1,2]");
    }

    [Fact]
    public async Task A_producer_gets_the_newest_version_of_its_schema_and_therefore_its_rules()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", "\"int\"");
        var encrypted = await api.RegisterAsync("s", new { schema = "\"int\"", ruleSet = new { domainRules = new[] { new { name = "encrypt" } } } });
        await api.RegisterAsync("s", new { schema = "\"long\"", metadata = new { properties = new { release = "2" } } });

        Assert.Equal(encrypted, await api.RegisterAsync("s", "\"int\""));
        Assert.Equal(encrypted, (int)(await api.JsonAsync("POST /subjects/s", new { schema = "\"int\"" }))["id"]!);
    }

    [Theory]
    [InlineData("""{"overrideRuleSet":{"domainRules":[{"name":"encrypt"}]}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"tags":{"R.a":["PII"]}}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"properties":{"owner":"a"}}}""", "[1,2,3]")]
    [InlineData("""{"defaultRuleSet":{"domainRules":[{"name":"encrypt"}]}}""", "[1,2,3]")]
    [InlineData("""{"defaultMetadata":{},"overrideRuleSet":{}}""", "[1,2]")]
    public async Task A_changed_configuration_applies_to_the_latest_schema_and_override_rules_and_tags_apply_to_all(string config, string versions)
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", AvroRecord());
        await api.RegisterAsync("s", AvroRecord("a?"));
        await api.JsonAsync("PUT /config/s", config);
        for (var round = 0; round < 2; round++)
        {
            await api.RegisterAsync("s", AvroRecord("a?"));
            await api.RegisterAsync("s", AvroRecord());
            Assert.Equal(versions, await api.CallAsync("GET /subjects/s/versions"));
        }
    }

    [Fact]
    public async Task A_read_only_subject_returns_its_latest_version_after_a_default_changes()
    {
        await using var api = await StartAsync();
        var id = await api.RegisterAsync("s", new { schema = AvroRecord(), metadata = new { properties = new { release = "1" } } });
        await api.JsonAsync("PUT /config", """{"defaultMetadata":{"properties":{"owner":"a"}}}""");
        await api.JsonAsync("PUT /mode", new { mode = "READONLY" });
        Assert.Equal(id, await api.RegisterAsync("s", AvroRecord()));
    }

    [Fact]
    public async Task Metadata_and_rules_that_clients_cannot_parse_are_rejected()
    {
        await using var api = await StartAsync();
        await api.ExpectAsync(
            """
            POST /subjects/s/versions {"schema":"\"int\"","metadata":{"tags":["PII"]}} => 422
            POST /subjects/s/versions {"schema":"\"int\"","metadata":{"tags":{"a":"PII"}}} => 422
            POST /subjects/s/versions {"schema":"\"int\"","ruleSet":{"domainRules":{"name":"r"}}} => 422
            PUT /config {"defaultRuleSet":{"domainRules":[{"name":"r","mode":"READWRITE"}]}} => 422
            PUT /config {"overrideMetadata":{"properties":{"owners":["a"]}}} => 422
            """
        );
        const string Valid = """{"defaultRuleSet":{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD","name":"r","params":{"a":"b"},"tags":["PII"]}]}}""";
        Assert.Equal(Valid, await api.CallAsync("PUT /config", Valid));
    }
}
