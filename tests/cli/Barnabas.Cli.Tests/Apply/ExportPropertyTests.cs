using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Cli.Verbs.Admin.Apply;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Client.Admin;
using Barnabas.Protocol.Acls;
using Barnabas.SchemaRegistry;

namespace Barnabas.Cli.Tests.Apply;

public sealed class ExportPropertyTests
{
    private const string Secret = "hunter2";

    private static readonly string[] Pieces =
    [
        .. "a B no null ~ 010 1e3 default << - ? : # & * ! | > ' \" % @ ` , [ ] { } \\ / ... --- 온도 😀".Split(' '),
        .. (string[])[" ", ": ", " #", "\n", "\r\n", "\t", "\u0085", "\u00a0", "\u2028", "\ufeff", "\u0007"],
    ];

    public static TheoryData<int> Seeds() => new(TestSeeds.Range(1));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task An_export_that_is_applied_with_an_interruption_after_each_step_exports_the_same_files(int seed)
    {
        await using TestPlatform source = new(),
            target = new();
        await Task.WhenAll(source.InitializeAsync().AsTask(), target.InitializeAsync().AsTask());
        await PopulateAsync(source, new Random(seed));
        using TestDirectory first = new(),
            second = new();

        var export = await source.RunAsync("export", first);
        Assert.Equal((0, ""), (export.Status, export.Error));
        Assert.All(first.Files.Values.Append(export.Out), text => Assert.DoesNotContain(Secret, text));
        Assert.Contains("maxId: 7", first.Files["schemas.yaml"]);
        Assert.DoesNotMatch("connect-|_schemas", first.Files["topics.yaml"]);
        Assert.EndsWith("No changes.\n", (await source.RunAsync("apply", first, "--dry-run")).Out);
        foreach (var line in first.Files["connectors.yaml"].Split('\n').Where(line => line.StartsWith("#   ", StringComparison.Ordinal)))
            Environment.SetEnvironmentVariable(line[4..], Secret);

        var wanted = DirectoryReader.Read(first.Path);
        for (var expected = -1; expected != 0; )
        {
            var applier = new Applier(target.Clients, wanted);
            var plan = await applier.PlanAsync();
            Assert.True(expected < 0 || expected == plan.Changes.Count, $"Expected {expected} changes, but found:\n{string.Join('\n', plan.Changes)}");
            await applier.ExecuteAsync(plan, Applier.StepsOf(plan).Take(1));
            Assert.Empty(plan.Errors);
            await AwaitConnectorsAsync(target);
            expected = plan.Changes.Count - applier.Applied.Count;
        }

        Assert.EndsWith("No changes.\n", (await target.RunAsync("apply", first)).Out);
        Assert.Equal(0, (await target.RunAsync("export", second)).Status);
        Assert.Equal(first.Files, second.Files);
        Assert.Equal(await DescribeAsync(source), await DescribeAsync(target));

        // Files that turn the denials into grants do not describe this cluster.
        var grants = new Definitions();
        foreach (var (acl, place) in wanted.Acls.Where(pair => pair.Key.PermissionType == AclPermissionType.Deny))
            grants.Acls[acl with { PermissionType = AclPermissionType.Allow }] = place;
        Assert.Equal(grants.Acls.Count, (await new Applier(target.Clients, grants).PlanAsync()).Errors.Count);
    }

    [Fact]
    public void Any_text_survives_its_file()
    {
        var random = new Random(TestSeeds.First);
        var cluster = new ClusterSnapshot();
        for (var index = 0; index < 3_000; index++)
            cluster.Subjects[TextOf(random)] = new([], null, [new(1, 1, new(TextOf(random) + (index % 3 == 0 ? "\nend\n" : ""), SchemaType.Json))]);
        using var directory = new TestDirectory([.. ExportFiles.Render(cluster).Select(file => (file.Key, file.Value))]);

        var read = DirectoryReader.Read(directory.Path);

        Assert.Empty(read.Errors);
        Assert.All(cluster.Subjects, pair => Assert.Equal(pair.Value.Versions[0].Schema.Text, read.Subjects[pair.Key].Versions[0].Schema.Text));
    }

    private static string TextOf(Random random) => string.Concat(random.GetItems(Pieces, random.Next(1, 5)));

    private static string NameOf(Random random) =>
        $"{random.GetItems(["a", "A", "온도", "no", "a b", "a.b", "a_b", "a/b", "010", "#a"], 1)[0]}{random.Next(3)}";

    private static async Task PopulateAsync(TestPlatform platform, Random random)
    {
        var admin = platform.Clients.Admin;
        (string, string)[] settings =
        [
            ("retention.ms", "604800000"),
            ("cleanup.policy", "compact"),
            ("min.cleanable.dirty.ratio", "0.0001"),
            ("preallocate", "TRUE"),
        ];
        var topics = random
            .GetItems(["010", "no", "null", "1e3", "-", "a.b", "audit-changelog", "device-schemas"], 5)
            .Select(name => new NewTopic
            {
                Name = name,
                PartitionCount = random.Next(1, 4),
                Configs = random.GetItems(settings, 2).Distinct().ToDictionary(setting => setting.Item1, setting => (string?)setting.Item2),
            });
        (await admin.CreateTopicsAsync([.. topics])).ThrowIfAnyFailed();

        var acls = Enumerable
            .Range(0, 12)
            .Select(_ => new AclBinding(
                Pick(ResourceType.Group, ResourceType.TransactionalId),
                NameOf(random),
                Pick(PatternType.Literal, PatternType.Prefixed),
                Pick("User:*", "User:alice", "User:CN=a,OU=b: c"),
                Pick("*", "10.0.0.1"),
                Pick(AclOperation.All, AclOperation.Describe),
                Pick(AclPermissionType.Allow, AclPermissionType.Deny)
            ));
        (await admin.CreateAclsAsync([.. acls.Distinct()])).ThrowIfAnyFailed();
        foreach (
            var types in (string[][])
                [
                    ["user"],
                    ["user", "client-id"],
                    ["client-id"],
                ]
        )
        {
            var rates = new Dictionary<string, double?>
            {
                ["consumer_byte_rate"] = random.NextInt64(1L << 50, 1L << 52),
                ["request_percentage"] = random.NextDouble(),
            };
            await admin.AlterClientQuotasAsync(types.ToDictionary(type => type, _ => Pick(null, NameOf(random))), rates);
        }

        var registry = platform.RegistryUrl;
        var part = "z" + NameOf(random);
        await SendAsync(HttpMethod.Put, $"{registry}/config", new() { ["compatibility"] = "NONE" });
        await RegisterAsync(part, "PROTOBUF", "syntax = \"proto3\"; message Part {}");
        JsonArray references =
        [
            new JsonObject
            {
                ["name"] = "p.proto",
                ["subject"] = part,
                ["version"] = 1,
            },
        ];
        await RegisterAsync("whole", "PROTOBUF", "syntax = \"proto3\"; import \"p.proto\"; message Whole { Part part = 1; }", references);
        await RegisterAsync(":.near:" + part, "PROTOBUF", "syntax = \"proto3\"; message Near {}");
        await RegisterAsync(":.near:a", "PROTOBUF", "syntax = \"proto3\"; import \"p.proto\"; message A { Near near = 1; }", references.DeepClone().AsArray());
        await RegisterAsync("gone", "AVRO", "\"bytes\"");
        await SendAsync(HttpMethod.Delete, $"{registry}/subjects/gone", null);
        foreach (var subject in (string[])[NameOf(random), ":.other:" + NameOf(random)])
        {
            foreach (var type in ((string[])["int", "string", "long"]).OrderBy(_ => random.Next()))
                await RegisterAsync(subject, "AVRO", $"\"{type}\"");
            await SendAsync(HttpMethod.Delete, $"{registry}/subjects/{Uri.EscapeDataString(subject)}/versions/{random.Next(1, 4)}", null);
            await SendAsync(HttpMethod.Put, $"{registry}/config/{Uri.EscapeDataString(subject)}", new() { ["compatibility"] = Pick("FULL", "FORWARD") });
        }
        await RegisterAsync("purged", "AVRO", "\"double\"");
        await SendAsync(HttpMethod.Delete, $"{registry}/subjects/purged", null);
        await SendAsync(HttpMethod.Delete, $"{registry}/subjects/purged?permanent=true", null);
        await SendAsync(HttpMethod.Put, $"{registry}/mode/whole", new() { ["mode"] = Pick("READONLY", "READWRITE") });
        await SendAsync(HttpMethod.Put, $"{registry}/config", new() { ["compatibility"] = Pick("BACKWARD", "FULL_TRANSITIVE") });

        foreach (var state in (string[])["RUNNING", "PAUSED", "STOPPED"])
        {
            var config = new JsonObject
            {
                ["connector.class"] = "FileStreamSink",
                ["topics.regex"] = "none",
                ["note"] = TextOf(random),
                ["db.password"] = Secret,
                ["db.url"] = Pick($"jdbc:x://h/db?user=a&password={Secret}&ssl=true", $"mongodb://a:{Secret}@h/db"),
                ["chat.url"] = $"https://h/services/T01/B02/{Secret}",
                ["weather.url"] = $"https://h/weather?appid={Secret}&units=metric",
                ["bot.url"] = Pick($"https://h/api/webhooks/12/{Secret}", $"https://h/bot12:{Secret}/sendMessage"),
                ["db.sasl.jaas.config"] = $"M required user_a=\"{Secret}\";",
            };
            var request = new JsonObject
            {
                ["name"] = NameOf(random) + state[0],
                ["config"] = config,
                ["initial_state"] = state,
            };
            await SendAsync(HttpMethod.Post, $"{platform.WorkerUrl}/connectors", request);
        }
        await AwaitConnectorsAsync(platform);

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

        Task RegisterAsync(string subject, string type, string schema, JsonArray? imports = null) =>
            SendAsync(
                HttpMethod.Post,
                $"{registry}/subjects/{Uri.EscapeDataString(subject)}/versions",
                new()
                {
                    ["schemaType"] = type,
                    ["schema"] = schema,
                    ["references"] = imports ?? [],
                }
            );

        async Task SendAsync(HttpMethod method, string url, JsonObject? body)
        {
            using var request = new HttpRequestMessage(method, url);
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using var response = await platform.Http.SendAsync(request);
            Assert.True(response.IsSuccessStatusCode, $"{url}: {await response.Content.ReadAsStringAsync()}");
        }
    }

    private static async Task AwaitConnectorsAsync(TestPlatform platform)
    {
        foreach (var name in await platform.Clients.Connect.ListAsync())
            await Wait.UntilAsync(async () => (await platform.Clients.Connect.ReadStatusAsync(name)).Instance.State != "UNASSIGNED");
    }

    // Reads the state without the code of the export, which could omit the same thing twice.
    private static async Task<List<string>> DescribeAsync(TestPlatform platform)
    {
        var admin = platform.Clients.Admin;
        var topics = (await admin.ListTopicsAsync()).Select(topic => topic.Name).ToList();
        var configs = await admin.DescribeConfigsAsync(topics.ConvertAll(name => new ConfigResource(ConfigResourceType.Topic, name)));
        var connectors = JsonNode.Parse(await platform.Http.GetStringAsync(new Uri($"{platform.WorkerUrl}/connectors?expand=info&expand=status")))!.AsObject();
        var schemas = JsonNode.Parse(await platform.Http.GetStringAsync(new Uri($"{platform.RegistryUrl}/schemas?subjectPrefix=:*:&deleted=true")))!.AsArray();
        List<string> facts =
        [
            .. (await admin.DescribeTopicsAsync(topics)).Select(topic => $"{topic.Key} {topic.Value.Value.Partitions.Count}"),
            .. configs.SelectMany(topic => topic.Value.Value.Select(entry => $"{topic.Key.Name} {entry.Name} {entry.Value} {entry.Source}")),
            .. (await admin.DescribeAclsAsync(AclBindingFilter.Any)).Select(acl => $"{acl}"),
            .. (await admin.DescribeClientQuotasAsync([])).SelectMany(quota => quota.Entity.SelectMany(part => quota.Values.Select(rate => $"{part} {rate}"))),
            .. schemas.Select(schema => schema!.ToJsonString()),
            .. connectors.Select(one => $"{one.Key} {one.Value!["status"]!["connector"]!["state"]} {one.Value["info"]!["config"]!["note"]}"),
        ];
        return [.. facts.Order(StringComparer.Ordinal)];
    }
}
