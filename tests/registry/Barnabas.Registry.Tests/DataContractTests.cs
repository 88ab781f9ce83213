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

        await api.CallAsync("PUT /config", """{"overrideRuleSet":{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD","name":"encrypt","type":"T"}]}}""");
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
    public async Task An_exact_match_is_preferred_unless_the_configuration_has_rules()
    {
        var ruleSet = new { domainRules = new[] { new { name = "encrypt", type = "T" } } };
        await using var api = await StartAsync();
        var plain = await api.RegisterAsync("s", "\"int\"");
        var encrypted = await api.RegisterAsync("s", new { ruleSet });
        Assert.Equal(plain, await api.RegisterAsync("s", "\"int\""));

        await api.RegisterAsync("s", new { ruleSet = new { } });
        Assert.Equal(plain, (int)(await api.JsonAsync("POST /subjects/s", new { schema = "\"int\"" }))["id"]!);

        await api.JsonAsync("PUT /config", new { overrideRuleSet = ruleSet });
        Assert.Equal(encrypted, await api.RegisterAsync("s", "\"int\""));
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("\"int\"", -1)]
    [InlineData("\"int\"", 3)]
    public async Task A_removed_rule_can_be_restored(string? schema, int? version)
    {
        var ruleSet = new { domainRules = new[] { new { name = "encrypt", type = "T" } } };
        await using var api = await StartAsync();
        await api.RegisterAsync("s", new { schema = "\"int\"", ruleSet });
        await api.RegisterAsync("s", new { ruleSet = new { } });
        for (var round = 0; round < 2; round++)
            await api.RegisterAsync(
                "s",
                new
                {
                    schema,
                    version,
                    ruleSet,
                }
            );

        Assert.Equal("[1,2,3]", await api.CallAsync("GET /subjects/s/versions"));
        Assert.Contains("encrypt", await api.CallAsync("GET /subjects/s/versions/latest"));
        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s", new { schema = "\"int\"", ruleSet }))["version"]!);
        Assert.Equal(3, (int)(await api.JsonAsync("POST /subjects/s", await api.CallAsync("GET /schemas/ids/3")))["version"]!);
    }

    [Fact]
    public async Task A_contract_matches_the_form_in_which_a_client_sends_it_back()
    {
        const string Written =
            """{"schema":"\"int\"","metadata":{"properties":{"a":1}},"ruleSet":{"domainRules":[{"name":"r","type":"T","tags":["B","A"]}]}}""";
        const string Returned = """
            {"schema":"\"int\"","metadata":{"properties":{"a":"1"}},"ruleSet":{"domainRules":[{"name":"r","type":"T","tags":["A","B"],"disabled":false}]}}
            """;
        await using var api = await StartAsync();
        await api.JsonAsync("POST /subjects/s/versions", Written);
        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s", Returned))["id"]!);
        Assert.Equal(1, (int)(await api.JsonAsync("POST /subjects/s/versions", Returned))["id"]!);
        Assert.Equal("40403", await api.CallAsync("POST /subjects/s", Returned.Replace("false", "true", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_producer_does_not_get_a_version_with_a_removed_rule()
    {
        await using var api = await StartAsync();
        await api.RegisterAsync("s", new { schema = AvroRecord(), ruleSet = new { domainRules = new[] { new { name = "encrypt", type = "T" } } } });
        await api.RegisterAsync("s", new { schema = AvroRecord("a?"), ruleSet = new { } });
        Assert.Equal(3, await api.RegisterAsync("s", AvroRecord()));
    }

    [Theory]
    [InlineData("DELETE /subjects/s")]
    [InlineData("DELETE /subjects/s/versions/1")]
    public async Task Configured_rules_survive_a_soft_delete_and_get_a_default_mode(string delete)
    {
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /config/s", """{"overrideRuleSet":{"domainRules":[{"name":"encrypt","type":"T"}]}}""");
        await api.RegisterAsync("s", AvroRecord());
        await api.JsonAsync(delete);
        await api.RegisterAsync("s", AvroRecord());
        Assert.Contains("""{"kind":"TRANSFORM","mode":"WRITEREAD","name":"encrypt","type":"T"}""", await api.CallAsync("GET /subjects/s/versions/latest"));
    }

    [Fact]
    public async Task Permanently_deleting_the_last_version_removes_the_configured_rules()
    {
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /config/s", """{"overrideRuleSet":{"domainRules":[{"name":"encrypt","type":"T"}]}}""");
        await api.RegisterAsync("s", AvroRecord());
        await api.RegisterAsync("s", AvroRecord("a?"));
        await api.JsonAsync("DELETE /subjects/s");
        await api.JsonAsync("DELETE /subjects/s/versions/1?permanent=true");
        Assert.Contains("encrypt", await api.CallAsync("GET /config/s"));
        await api.JsonAsync("DELETE /subjects/s/versions/2?permanent=true");
        Assert.Equal("40408", await api.CallAsync("GET /config/s"));
    }

    [Fact]
    public async Task An_imported_rule_gets_a_default_mode_and_can_be_imported_again()
    {
        const string Import = """{"id":7,"version":1,"schema":"\"int\"","ruleSet":{"domainRules":[{"name":"encrypt","type":"T"}]}}""";
        await using var api = await StartAsync();
        await api.JsonAsync("PUT /mode", new { mode = "IMPORT" });
        foreach (var subject in (string[])["a", "a", "b"])
            Assert.Contains("WRITEREAD", await api.CallAsync($"POST /subjects/{subject}/versions", Import));
    }

    [Fact]
    public async Task A_rollback_to_a_deleted_version_gets_a_new_id_and_can_be_repeated()
    {
        const string Rollback = """{"schema":"\"int\"","metadata":{},"ruleSet":{},"version":-1}""";
        await using var api = await StartAsync();
        await api.JsonAsync("POST /subjects/s/versions", Rollback);
        await api.JsonAsync("POST /subjects/s/versions", """{"ruleSet":{"migrationRules":[{"name":"m","type":"T","mode":"UPGRADE"}]}}""");
        await api.JsonAsync("DELETE /subjects/s/versions/1");
        for (var round = 0; round < 2; round++)
            Assert.Equal(3, (int)(await api.JsonAsync("POST /subjects/s/versions", Rollback))["id"]!);
    }

    [Fact]
    public async Task A_backup_with_empty_metadata_and_empty_rules_can_be_restored()
    {
        await using var source = await StartAsync();
        await using var target = await StartAsync();
        await source.RegisterAsync("a", new { schema = AvroRecord(), metadata = new { } });
        await source.RegisterAsync("b", new { schema = AvroRecord(), ruleSet = new { } });
        await target.JsonAsync("PUT /mode", new { mode = "IMPORT" });
        foreach (var subject in (string[])["a", "b"])
            await target.JsonAsync($"POST /subjects/{subject}/versions", await source.CallAsync($"GET /subjects/{subject}/versions/1"));
        Assert.Equal(await source.CallAsync("GET /schemas"), await target.CallAsync("GET /schemas"));
    }

    [Theory]
    [InlineData("""{"overrideRuleSet":{"domainRules":[{"name":"encrypt","type":"T"}]}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"tags":{"R.a":["PII"]}}}""", "[1,2,3,4]")]
    [InlineData("""{"overrideMetadata":{"properties":{"owner":"a"}}}""", "[1,2]")]
    [InlineData("""{"defaultRuleSet":{"domainRules":[{"name":"encrypt","type":"T"}]}}""", "[1,2,3,4]")]
    [InlineData("""{"defaultMetadata":{},"overrideRuleSet":{}}""", "[1,2]")]
    public async Task An_existing_schema_gets_a_new_version_only_for_configured_rules_and_tags(string config, string versions)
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
            POST /subjects/s/versions {"schema":"\"int\"","ruleSet":{"domainRules":{"name":"r","type":"T"}}} => 422
            POST /subjects/s/versions {"schema":"\"int\"","propagateSchemaTags":true} => 422
            PUT /config {"defaultRuleSet":{"domainRules":[{"name":"r","type":"T","mode":"READWRITE"}]}} => 422
            PUT /config {"defaultRuleSet":{"migrationRules":[{"name":"r","type":"T","mode":"WRITEREAD"}]}} => 422
            PUT /config {"defaultRuleSet":{"domainRules":[{"name":"r","type":"T"},{"name":"r","type":"T"}]}} => 422
            PUT /config {"defaultRuleSet":{"domainRules":[{"name":"untyped"}]}} => 422
            PUT /config {"overrideMetadata":{"properties":{"owners":["a"]}}} => 422
            """
        );
        const string Valid = """{"defaultRuleSet":{"domainRules":[{"mode":"WRITEREAD","name":"r","params":{"a":"b"},"tags":["PII"],"type":"T"}]}}""";
        Assert.Equal(Valid, await api.CallAsync("PUT /config", Valid));
    }
}
