using System.Text.Json.Nodes;
using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Apply;

public sealed class ApplyTests(TestPlatform platform) : IClassFixture<TestPlatform>
{
    private static readonly VerbRun Unchanged = new(0, "No changes.\n", "");

    [Fact]
    public async Task A_dry_run_reports_drift_and_a_second_run_changes_nothing()
    {
        const string Yaml = """
            topics:
              orders:
                partitions: 2
                config: {retention.ms: 7d, cleanup.policy: "delete, compact", min.cleanable.dirty.ratio: .50, preallocate: FALSE}
            acls:
              - {principal: User:a, allow: [Read, describe_configs], topic: orders}
            quotas:
              - {user: <default>, producer_byte_rate: 1MiB}
            """;
        var dry = await platform.ApplyAsync(Yaml, "--dry-run", "--json");
        Assert.Equal((2, "drift", 4), (dry.Status, $"{JsonNode.Parse(dry.Out)!["status"]}", JsonNode.Parse(dry.Out)!["changes"]!.AsArray().Count));

        Assert.EndsWith("+ acl allow User:a DescribeConfigs on topic orders\nApplied 4 changes.\n", (await platform.ApplyAsync(Yaml)).Out);

        Assert.Equal(Unchanged, await platform.ApplyAsync(Yaml));
        Assert.Equal(Unchanged, await platform.ApplyAsync(Yaml, "--dry-run"));
        var omitted = await platform.ApplyAsync("topics: {orders: {config: {preallocate: default}}}");
        Assert.Equal("~ topic orders\n    preallocate: false -> (unset)\nApplied 1 change.\n", omitted.Out);
        Assert.Contains("keeps cleanup.policy=delete,compact, min.cleanable.dirty.ratio=0.5, retention.ms=604800000", omitted.Error);
    }

    [Theory]
    [InlineData("", "partitions: 3", true)]
    [InlineData("", "config: {retention.ms: 1d}", true)]
    [InlineData("", "config: {retention.bytes: 1GiB}", true)]
    [InlineData("", "config: {local.retention.ms: 1h}", true)]
    [InlineData("", "config: {cleanup.policy: compact}", true)]
    [InlineData("", "config: {delete.retention.ms: 1}", true)]
    [InlineData("", "config: {unclean.leader.election.enable: true}", true)]
    [InlineData("config: {retention.ms: -1}", "config: {retention.ms: 3650d}", true)]
    [InlineData("config: {retention.ms: 30d}", "config: {retention.ms: default}", true)]
    [InlineData("config: {cleanup.policy: compact}", "config: {cleanup.policy: [compact, delete]}", true)]
    [InlineData("config: {cleanup.policy: [compact, delete]}", "config: {cleanup.policy: compact}", false)]
    [InlineData("", "config: {retention.ms: 7d}", false)]
    [InlineData("", "config: {retention.ms: -1}", false)]
    public async Task A_change_that_loses_records_needs_the_option_and_blocks_all_others(string before, string after, bool isIrreversible)
    {
        var name = $"t{Guid.NewGuid():N}";
        Assert.Equal(0, (await platform.ApplyAsync($"topics: {{{name}: {{{before}}}}}")).Status);
        var yaml = $"topics: {{{name}-new: {{}}, {name}: {{{after}}}}}";

        var run = await platform.ApplyAsync(yaml);

        Assert.Equal((isIrreversible ? 1 : 0, isIrreversible), (run.Status, run.Error.Contains("--allow-irreversible", StringComparison.Ordinal)));
        Assert.EndsWith(isIrreversible ? "Applied 2 changes.\n" : "No changes.\n", (await platform.ApplyAsync(yaml, "--allow-irreversible")).Out);
    }

    [Theory]
    [InlineData("topics: {wide: {partitions: 1}}", "partitions cannot be removed")]
    [InlineData("topics: {wide: {replication.factor: 2}}", "set-replication")]
    [InlineData("topics: {a.b: {}, a_b: {}}", "collides with a.b")]
    [InlineData("topics: {big: {replication.factor: 3}}", "a.yaml:1: topics.big")]
    [InlineData("topics:\n  bad:\n    config:\n      segment.bytes: 1", "a.yaml:4: topics.bad.config.segment.bytes: ")]
    [InlineData("acls: [{principal: User:a, allow: Read, group: connect-*}]", "pattern: prefixed")]
    [InlineData("acls: [{principal: User:a, deny: Write, group: g}]", "The operations on a group are")]
    [InlineData("quotas: [{ip: 10.0.0.1, producer_byte_rate: 1}]", "a.yaml:1: quotas")]
    [InlineData("schemas: {bad: {type: AVRO, schema: '{'}}", "Invalid schema")]
    [InlineData("schemas: {bad: {type: AVRO, schema: '\"R\"', references: [{name: R, subject: none, version: 1}]}}", "version 1 of none")]
    [InlineData("schemas: {bad: {versions: [{type: AVRO, schema: '\"int\"'}, {type: AVRO, schema: '\"string\"'}]}}", "incompatible with version 1")]
    [InlineData("schemas: {known: {type: AVRO, schema: '\"string\"'}}", "incompatible with the subject")]
    [InlineData("schemas: {known: {type: AVRO, schema: '\"string\"', id: 901}}", "incompatible with the subject")]
    [InlineData("schemas: {known: {type: AVRO, schema: '\"long\"', version: 1}}", "Version 1 has another schema")]
    [InlineData("schemas: {known: {versions: [{type: AVRO, schema: '\"long\"'}, {type: AVRO, schema: '\"int\"'}]}}", "List new schemas last")]
    [InlineData("schemas: {other: {type: AVRO, schema: '\"long\"', id: 900}}", "The ID 900 belongs to another schema")]
    [InlineData("connectors: {c: {config: {connector.class: Absent}}}", "connectors.c.config.connector.class: ")]
    [InlineData("connectors: {c: {config: {connector.class: FileStreamSink}}}", "connectors.c.topics: Must configure one of")]
    [InlineData("connectors: {c: {config: {connector.class: FileStreamSink, topics: a, file: '${env:APPLY_UNSET}'}}}", "config.file: ")]
    [InlineData("connectors: {c: {config: {connector.class: FileStreamSink, topics: a, password: '${file:/a:b}'}}}", "no config provider file")]
    public async Task An_invalid_definition_changes_nothing(string yaml, string expected)
    {
        Assert.Equal(0, (await platform.ApplyAsync("topics: {wide: {partitions: 2}}\nschemas: {known: {type: AVRO, schema: '\"int\"', id: 900}}")).Status);

        var run = await platform.ApplyAsync(yaml + "\n---\ntopics: {never: {}}", "--allow-irreversible");

        Assert.Contains(expected, run.Error);
        Assert.Equal(1, run.Status);
        Assert.Equal(2, (await platform.ApplyAsync("topics: {never: {}}", "--dry-run")).Status);
    }

    [Fact]
    public async Task Schemas_follow_their_references_and_their_level()
    {
        using var directory = new TestDirectory(
            ("a.yaml", "schemas:\n  a: {file: a.proto, references: [{name: b.proto, subject: b, version: 1}], mode: readonly}\n  b: {file: b.proto}"),
            ("a.proto", "syntax = \"proto3\";\n// An order.\nimport \"b.proto\";\nmessage A { B b = 1; }"),
            ("b.proto", "syntax = \"proto3\"; message B {}")
        );
        Assert.EndsWith("Applied 3 changes.\n", (await platform.RunAsync("apply", directory)).Out);
        Assert.Equal(Unchanged, await platform.RunAsync("apply", directory));

        Assert.Contains("mode READONLY", (await platform.ApplyAsync("schemas: {a: {compatibility: none}}")).Error);
        Assert.Equal(0, (await platform.ApplyAsync("schemas: {a: {compatibility: none, mode: readwrite, type: AVRO, schema: '\"bytes\"'}}")).Status);
    }

    [Fact]
    public async Task A_connector_keeps_its_state_unless_the_file_has_one_and_shows_no_secret()
    {
        const string Config = "config: {connector.class: FileStreamSink, topics: kept, api.token: hunter2, url: 'http://u:hunter3@h/'";
        var runs = new List<VerbRun> { await platform.ApplyAsync($"connectors: {{kept: {{state: paused, {Config}}}}}}}") };
        runs.Add(await platform.ApplyAsync($"connectors: {{kept: {{{Config.Replace("hunter2", "hunter4", StringComparison.Ordinal)}}}}}}}"));
        runs.Add(await platform.ApplyAsync($"connectors: {{kept: {{state: stopped, {Config}, task.max: 1}}}}}}", "--json"));

        Assert.All(runs, run => Assert.Equal(0, run.Status));
        Assert.StartsWith("~ connector kept\n    api.token: [hidden] -> [hidden]\nConnector kept is PAUSED", runs[1].Out);
        Assert.Equal("STOPPED", $"{JsonNode.Parse(runs[2].Out)!["connectors"]![0]!["state"]}");
        Assert.Contains("Did you mean tasks.max?", runs[2].Error);
        Assert.All(runs, run => Assert.DoesNotContain("hunter", run.Out + run.Error));
    }

    [Fact]
    public async Task A_connector_that_fails_after_its_creation_fails_every_run()
    {
        const string Yaml = "connectors: {broken: {config: {connector.class: FileStreamSink, topics: broken, file: /dev/null/absent}}}";
        foreach (var run in (VerbRun[])[await platform.ApplyAsync(Yaml), await platform.ApplyAsync(Yaml)])
        {
            Assert.Contains("Connector broken is FAILED", run.Out);
            Assert.Equal(1, run.Status);
        }
    }

    [Fact]
    public async Task A_failed_connector_is_restarted_after_a_change_that_may_repair_it()
    {
        using var output = new TestDirectory();
        var yaml = $"connectors: {{repaired: {{config: {{connector.class: FileStreamSink, topics: repaired, file: '{output.Path}/absent/file'}}}}}}";
        Assert.Contains("Connector repaired is FAILED", (await platform.ApplyAsync(yaml)).Out);
        Directory.CreateDirectory($"{output.Path}/absent");

        var run = await platform.ApplyAsync(yaml + "\ntopics: {repair: {}}");

        Assert.Equal((0, "+ topic repair\nConnector repaired is RUNNING, with 1 task.\nApplied 1 change.\n"), (run.Status, run.Out));
    }

    [Theory]
    [InlineData("-renamed", "", true)]
    [InlineData("-renamed", ", tasks.max: 2", true)]
    [InlineData("-second", "-other", false)]
    [InlineData("-renamed", ", value.converter.schemas.enable: false, consumer.override.max.poll.records: 9", true)]
    [InlineData("-renamed", ", errors.deadletterqueue.topic.name: dead", true)]
    [InlineData("-second", ", file: /dev/null", false)]
    [InlineData("", ", consumer.override.group.id: other", true)]
    [InlineData("", ", consumer.override.group.id: connect-NAME", false)]
    public async Task A_connector_that_would_start_again_needs_the_option(string suffix, string setting, bool isIrreversible)
    {
        var name = $"c{Guid.NewGuid():N}";
        Assert.Equal(0, (await platform.ApplyAsync(YamlOf(name, ""))).Status);

        var run = await platform.ApplyAsync(YamlOf(name + suffix, setting.Replace("NAME", name, StringComparison.Ordinal)), "--dry-run");

        Assert.Equal((2, isIrreversible), (run.Status, run.Out.Contains("--allow-irreversible", StringComparison.Ordinal)));

        string YamlOf(string key, string more) =>
            $"connectors: {{{key}: {{state: stopped, config: {{connector.class: FileStreamSink, topics: {name}{more}}}}}}}";
    }

    [Fact]
    public async Task A_renamed_connector_with_another_topic_and_spelling_of_its_class_needs_the_option()
    {
        const string Class = "org.apache.kafka.connect.file.FileStreamSinkConnector";
        Assert.Equal(0, (await platform.ApplyAsync("connectors: {one: {state: stopped, config: {connector.class: FileStreamSink, topics: one}}}")).Status);

        var run = await platform.ApplyAsync($"connectors: {{both: {{config: {{connector.class: {Class}, topics: 'two, one'}}}}}}");

        Assert.Equal(1, run.Status);
        Assert.Contains("repeats the records of the connector one,", run.Error);
    }

    [Fact]
    public async Task A_salt_in_a_key_is_neither_printed_nor_exported()
    {
        const string Config = "connector.class: FileStreamSink, topics: salted, column.mask.hash.SHA-256.with.salt.pepper: a.b.c";
        var invalid = await platform.ApplyAsync("connectors: {salted: {config: {column.mask.hash.SHA-256.with.salt.pepper: [a]}}}", "--json");
        var applied = await platform.ApplyAsync($"connectors: {{salted: {{state: stopped, config: {{{Config}}}}}}}");
        Assert.Contains("with.salt.[hidden]: ", invalid.Error);
        Assert.Contains("with.salt.[hidden]: a.b.c", applied.Out);
        using var directory = new TestDirectory();

        var run = await platform.RunAsync("export", directory, "--allow-incomplete");
        using var deleted = await platform.Http.DeleteAsync(new Uri($"{platform.WorkerUrl}/connectors/salted"));

        Assert.Contains("The connector salted has a secret salt", run.Error);
        Assert.All([.. directory.Files.Values, run.Error, invalid.Out, applied.Out], (string text) => Assert.DoesNotContain("pepper", text));
    }

    [Fact]
    public async Task A_query_on_an_empty_topic_is_not_blocked()
    {
        var run = await platform.ApplyAsync(
            "topics: {quiet: {}}\nconnectors: {idle: {config: {connector.class: SqlSource, query: SELECT a FROM quiet, topic: loud}}}"
        );

        Assert.Contains("Connector idle is RUNNING, with 1 task.\n", run.Out);
    }

    [Fact]
    public async Task An_ACL_that_was_removed_from_the_files_is_reported()
    {
        Assert.Equal(0, (await platform.ApplyAsync("acls: [{principal: User:k, allow: [Read, Write], deny: Delete, topic: k}]")).Status);

        var revoked = await platform.ApplyAsync("acls: [{principal: User:k, allow: Read, deny: Delete, topic: k}]");
        var granted = await platform.ApplyAsync("acls: [{principal: User:k, allow: [Read, Write, Delete], topic: k}]");

        Assert.Equal((0, 1), (revoked.Status, granted.Status));
        Assert.StartsWith("Warning: a.yaml:1: acls: The cluster keeps the ACL 'allow User:k Write on topic k'", revoked.Error);
        Assert.Contains("This grant has no effect. The cluster keeps the ACL 'deny User:k Delete on topic k'", granted.Error);
        Assert.Contains(
            "keeps the ACL 'allow User:k Read on topic k'",
            (await platform.ApplyAsync("acls: [{principal: User:m, allow: Read, topic: k}]")).Error
        );
    }

    [Fact]
    public async Task An_export_replaces_only_its_own_files_and_only_on_request()
    {
        using var directory = new TestDirectory(("README.md", "Notes"), (".git/a.yaml", ""));
        Assert.Equal(0, (await platform.RunAsync("export", directory)).Status);
        Assert.Contains("--overwrite", (await platform.RunAsync("export", directory)).Error);
        Assert.Equal(0, (await platform.RunAsync("export", directory, "--overwrite")).Status);
        Assert.Equal("Notes", directory.Files["README.md"]);

        File.WriteAllText($"{directory.Path}/old.yaml", "topics: {deleted: {}}");
        Assert.Contains("contains old.yaml", (await platform.RunAsync("export", directory, "--overwrite")).Error);
    }
}
