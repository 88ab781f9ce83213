using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

/// <summary>Registration and lookup of schemas that have metadata or rules.</summary>
public sealed class DataContractTests
{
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
        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s?deleted=true", new { schema = "\"int\"" }))["version"]!);
    }

    [Fact]
    public async Task A_rule_applies_to_other_spellings_and_can_be_removed_and_restored()
    {
        const string Schema = """{"type":"int","b":1,"a":2}""";
        var ruleSet = new { domainRules = new[] { new { name = "encrypt" } } };
        await using var api = await StartAsync();
        await api.RegisterAsync("s", Schema);
        await api.JsonAsync("POST /subjects/s/versions?normalize=true", new { schema = Schema, ruleSet });
        Assert.Equal(2, await api.RegisterAsync("s", Schema));

        await api.RegisterAsync("s", new { ruleSet = new { } });
        await api.RegisterAsync("s", new { ruleSet });
        Assert.Equal(4, (int)(await api.JsonAsync("POST /subjects/s", new { schema = Schema }))["version"]!);
    }

    [Fact]
    public async Task An_override_does_not_remove_the_rules_of_an_old_schema()
    {
        var old = new { schema = AvroRecord("a?"), ruleSet = new { domainRules = new[] { new { name = "encrypt" } } } };
        await using var api = await StartAsync();
        await api.RegisterAsync("s", old);
        await api.RegisterAsync("s", new { schema = AvroRecord(), ruleSet = new { } });
        await api.JsonAsync("PUT /config", """{"overrideMetadata":{"tags":{"R.b":["PII"]}}}""");

        Assert.Equal("42205", await api.CallAsync("POST /subjects/s/versions", new { old.schema }));
        Assert.Equal(await api.RegisterAsync("s", old), await api.RegisterAsync("s", old.schema));
    }

    [Theory]
    [InlineData("""{"overrideRuleSet":{"domainRules":[{"name":"encrypt"}]}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"tags":{"R.a":["PII"]}}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"properties":{"owner":"a"}}}""", "[1,2]")]
    [InlineData("""{"defaultRuleSet":{"domainRules":[{"name":"encrypt"}]}}""", "[1,2,3]")]
    [InlineData("""{"defaultMetadata":{},"overrideRuleSet":{}}""", "[1,2]")]
    public async Task Default_rules_apply_to_the_latest_schema_and_override_rules_and_tags_apply_to_all(string config, string versions)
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
        await api.JsonAsync("PUT /config", """{"defaultRuleSet":{"domainRules":[{"name":"encrypt"}]}}""");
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
