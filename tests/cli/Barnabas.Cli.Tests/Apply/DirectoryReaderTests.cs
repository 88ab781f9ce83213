using Barnabas.Cli.Verbs.Admin.Apply.Files;

namespace Barnabas.Cli.Tests.Apply;

public sealed class DirectoryReaderTests
{
    [Theory]
    [InlineData("topcs:\n  a:", "a.yaml:1: topcs: Unknown key. Did you mean topics?")]
    [InlineData("topics:\n  a:\n    replication_factor: 1", "a.yaml:3: topics.a.replication_factor: Unknown key. Did you mean replication.factor?")]
    [InlineData("topics:\n  a:\n    retention.ms: 1", "a.yaml:3: topics.a.retention.ms: A topic's settings belong under the key config.")]
    [InlineData("topics:\n  a:\n    config:\n      retenton.ms: 1", "a.yaml:4: topics.a.config.retenton.ms: Unknown key. Did you mean retention.ms?")]
    [InlineData("topics:\n  a:\n  a:", "a.yaml:3: topics.a: The key is already defined in line 2.")]
    [InlineData("topics:\n  a:\n---\ntopics:\n  a:", "a.yaml:5: topics.a: It is already defined at a.yaml:2.")]
    [InlineData("topics:\n  - name: a", "a.yaml:1: topics: Expected indented lines")]
    [InlineData("topics:\n\ta:", "Indent with spaces, not with tabs.")]
    [InlineData("topics: {a: [", "Invalid YAML")]
    [InlineData("topics: {a: {partitions: 1e3}}", "topics.a.partitions: Expected a whole number")]
    [InlineData("topics: {a: {config: {preallocate: no}}}", "either true or false")]
    [InlineData("topics: {a: {config: {retention.bytes: 1G}}}", "a size such as")]
    [InlineData("topics:\n  a:\n    config:\n      retention.ms:", "The value is missing.")]
    [InlineData("topics: {a b: {}}", "a.yaml:1: topics.a b: ")]
    [InlineData("topics: {__consumer_offsets: {}}", "internal topic")]
    [InlineData("topics: &a {a: *a}", "no earlier anchor")]
    [InlineData("acls:\n- {principal: alice, allow: Read, topic: a}", "a.yaml:2: acls.principal: Expected a principal such as User:alice.")]
    [InlineData("acls:\n- principal: User:a\n  allow: Read\n  topic: *", "a.yaml:4: Invalid YAML.")]
    [InlineData("quotas:\n- {producer_byte_rate: 1}", "An entry needs user")]
    [InlineData("schemas: {s: {file: absent.avsc}}", "a.yaml:1: schemas.s.file: Could not find file")]
    [InlineData("schemas: {s: {schema: '{}'}}", "The key type is missing.")]
    [InlineData("connectors: {c: {config: {connector.class: X, password: *hunter2}}}", "connectors.c.config.password: The alias")]
    [InlineData("connectors:\n  c:\n    config:\n      password: !hunter2", "Tags are not supported.")]
    [InlineData("connectors: {c: {config: {connector.class: X, password: '[hidden]'}}}", "instead of a secret")]
    public void An_error_names_its_file_line_and_key(string yaml, string expected)
    {
        var error = Assert.Single(Read(("a.yaml", yaml)).Errors);
        Assert.Contains(expected, error);
        Assert.DoesNotContain("hunter2", error);
    }

    [Theory]
    [InlineData("topics.yalm", "", "The name must end in")]
    [InlineData("topics.yaml.txt", "", "The name must end in")]
    [InlineData("c.json", "{\n\"conector.class\": \"X\"}", "c.json:2: conector.class: Unknown key. Did you mean connector.class?")]
    [InlineData("c.json", "{\"connector.class\": \"X\",\n\"password\": thunter2}", "c.json:2: Invalid JSON")]
    [InlineData("c.json", "{\"config\": {\"connector.class\": \"X\"},\n\"intial_state\": \"PAUSED\"}", "c.json:2: intial_state: Unknown key.")]
    [InlineData("connectors/c.properties", "topics=a", "The key connector.class is missing.")]
    public void A_mistyped_file_is_an_error(string name, string text, string expected)
    {
        var error = Assert.Single(Read(("a.yaml", ""), (name, text)).Errors);
        Assert.Contains(expected, error);
        Assert.DoesNotContain("hunter2", error);
    }

    [Fact]
    public void Deep_nesting_and_growing_aliases_are_refused()
    {
        var aliases = Enumerable.Range(1, 30).Select(level => $"x-{level}: &a{level} [*a{level - 1}, *a{level - 1}, *a{level - 1}]\n");
        Assert.Contains("including those of its aliases", Assert.Single(Read(("a.yaml", "x-0: &a0 a\n" + string.Concat(aliases))).Errors));
        Assert.Contains("levels deep", Assert.Single(Read(("a.yaml", "topics: " + string.Concat(Enumerable.Repeat("[\n", 5_000)))).Errors));
    }

    [Fact]
    public void Files_are_read_as_people_save_them()
    {
        const string Yaml = """
            x-base: &base
              retention.ms: 7d
              segment.bytes: 10MiB
            topics:
              010:
                partitions: 010
                config:
                  <<: *base
                  retention.ms: 1h
                  cleanup.policy: [compact, delete]
              no:
            schemas:
              s: {file: schemas\s.json, type: json}
            """;
        var (found, errors) = Read(
            ("A.YML", "\uFEFF" + Yaml.ReplaceLineEndings("\r\n")),
            ("schemas/s.json", "{\"title\": \"connector.class\"}"),
            ("post.json", """{"name": "one", "config": {"connector.class": "X", "tasks.max": 2}, "initial_state": "paused"}"""),
            ("two.json", """{"connector.class": "X"}"""),
            ("sub/c.properties", "name=three\nconnector.class=X"),
            (".github/ci.yaml", "jobs:"),
            ("README.md", ""),
            ("client.properties", "bootstrap.servers=a:1")
        );

        Assert.Empty(errors);
        Assert.Equal(["010", "no"], found.Topics.Keys);
        Assert.Equal(10, found.Topics["010"].Partitions!.Value);
        Assert.Equal(["3600000", "compact,delete", "10485760"], found.Topics["010"].Config.Values.Select(setting => setting.Value));
        Assert.Equal(["one PAUSED", "three RUNNING", "two RUNNING"], found.Connectors.Select(pair => $"{pair.Key} {pair.Value.InitialState}"));
        Assert.EndsWith("client.properties", Assert.Single(found.Warnings).Place!.File);
    }

    private static (Definitions Found, List<string> Errors) Read(params (string, string)[] files)
    {
        using var directory = new TestDirectory(files);
        var found = DirectoryReader.Read(directory.Path);
        return (found, found.Errors.ConvertAll(error => directory.Shorten($"{error}")));
    }
}
