using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Checks that mistyped commands are rejected and never partially applied.</summary>
public sealed class MistypedCommandTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Theory]
    [InlineData("\u2013operation begins with an en-dash", "--add", "--allow-principal", "User:bob", "\u2013operation", "Read")]
    [InlineData("\u2013allow-principal begins with an en-dash", "--remove", "--force", "\u2013allow-principal", "User:bob")]
    [InlineData("'Read,Write' is not a valid operation", "--add", "--allow-principal", "User:bob", "--operation", "Read,Write")]
    [InlineData("--allow-host requires --allow-principal", "--remove", "--force", "--allow-host", "10.0.0.5")]
    [InlineData("--deny-host requires --deny-principal", "--add", "--allow-principal", "User:bob", "--deny-host", "10.0.0.5")]
    [InlineData("Invalid principal User:bob,User:eve: repeat the option for each principal", "--add", "--deny-principal", "User:bob,User:eve")]
    [InlineData("Invalid principal user:bob: the principal type User is case-sensitive", "--add", "--deny-principal", "user:bob")]
    [InlineData("Invalid principal User:\u201cbob\u201d", "--add", "--deny-principal", "User:\u201cbob\u201d")]
    [InlineData("Invalid host '10.0.0.0/24'", "--add", "--deny-principal", "User:bob", "--deny-host", "10.0.0.0/24")]
    [InlineData("Invalid host ''", "--add", "--deny-principal", "User:bob", "--deny-host", "")]
    [InlineData("Invalid topic name 'a,b'", "--add", "--deny-principal", "User:bob", "--topic", "a,b")]
    [InlineData("Invalid principal 'User: bob': there is a space before the name", "--add", "--deny-principal", "User: bob")]
    [InlineData(
        "'*' with --resource-pattern-type prefixed matches only names that start with an asterisk",
        "--add",
        "--deny-principal",
        "User:bob",
        "--topic",
        "*",
        "--resource-pattern-type",
        "prefixed"
    )]
    [InlineData("--operation requires --allow-principal or --deny-principal", "--remove", "--force", "--operation", "Read")]
    [InlineData("--producer requires --allow-principal or --deny-principal", "--remove", "--force", "--producer")]
    public async Task A_mistyped_ACL_command_is_rejected(string reason, params string[] arguments)
    {
        var run = await broker.RunAsync("kafka-acls", [.. arguments, "--topic", "a"]);
        Assert.Equal(1, run.Status);
        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka-consumer-groups --reset-offsets --group g --to-earliest --dry-run --topic none:0", "Topic not found: none")]
    [InlineData("kafka-consumer-groups --reset-offsets --group g --to-earliest --dry-run --topic known:7", "The partitions \"known-7\" do not exist")]
    [InlineData("kafka-share-groups --reset-offsets --group g --to-earliest --dry-run --topic none:0", "Topic not found: none")]
    [InlineData("kafka-consumer-groups --reset-offsets --group g --dry-run --from-file", "Topic not found: none", "none,0,1")]
    [InlineData(
        "kafka-delete-records --offset-json-file",
        "Topic not found: none",
        """{"partitions":[{"topic":"known","partition":0,"offset":-1},{"topic":"none","partition":0,"offset":-1}]}"""
    )]
    [InlineData(
        "kafka-reassign-partitions --execute --reassignment-json-file",
        "Topic none not found",
        """{"partitions":[{"topic":"none","partition":0,"replicas":[1]}]}"""
    )]
    public async Task An_unknown_topic_or_partition_fails_immediately(string call, string reason, string? file = null)
    {
        await broker.RunAsync("kafka-topics", "--create", "--topic", "known", "--if-not-exists");
        var path = Path.GetTempFileName();
        await File.WriteAllTextAsync(path, file, TestContext.Current.CancellationToken);
        var arguments = call.Split(' ');
        var run = await broker.RunAsync(arguments[0], [.. arguments.Skip(1), .. file is null ? (string[])[] : [path]]);
        File.Delete(path);
        Assert.Equal(1, run.Status);
        Assert.Contains(reason, run.Out + run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ACL_removal_requires_confirmation_for_each_resource()
    {
        await using var secured = await TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                Properties = new Dictionary<string, string>
                {
                    ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    ["super.users"] = "User:ANONYMOUS",
                },
            }
        );
        string[] Call(params string[] arguments) => ["kafka-acls", "--bootstrap-server", secured.BootstrapServers, .. arguments];
        Assert.Equal(0, (await VerbRun.RunAsync(Call("--add", "--allow-principal", "User:bob", "--topic", "a", "--topic", "b", "--topic", "c"))).Status);
        var run = await VerbRun.RunWithAsync("y\nyes\n", Call("--remove", "--topic", "a", "--topic", "b", "--topic", "c"));
        Assert.Equal((1, "No confirmation on standard input; the ACLs were not removed. Use --force to skip the prompt.\n"), (run.Status, run.Error));
        Assert.Contains(
            "name=c,",
            Assert.Single((await VerbRun.RunAsync(Call("--list"))).Out.Split('\n'), line => line.StartsWith("Current ACLs", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("--delete")]
    [InlineData("--alter", "--partitions", "2")]
    public async Task An_exact_topic_name_is_not_treated_as_a_regex(params string[] action)
    {
        var name = $"sensor{action[0]}";
        foreach (var topic in (string[])[$"{name}.data", $"{name}-data"])
            Assert.Equal(0, (await broker.RunAsync("kafka-topics", "--create", "--partitions", "1", "--topic", topic)).Status);
        Assert.Equal(0, (await broker.RunAsync("kafka-topics", [.. action, "--topic", $"{name}.data"])).Status);
        Assert.Contains("PartitionCount: 1", (await broker.RunAsync("kafka-topics", "--describe", "--topic", $"{name}-data")).Out, StringComparison.Ordinal);
        Assert.Equal(0, (await broker.RunAsync("kafka-topics", "--delete", "--topic", $"{name}.d.*")).Status);
        Assert.DoesNotContain(name, (await broker.RunAsync("kafka-topics", "--list")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka-consumer-groups --reset-offsets --group g --to-earliest --dry-run --all-topics --topic a", "can't be used with option")]
    [InlineData("kafka-consumer-groups --describe --group none --timeout 99999999999999", "Group none not found")]
    [InlineData(
        "kafka-consumer-groups --reset-offsets --group g --all-topics --dry-run --to-datetime 2024-01-01",
        "2024-01-01: write it as 2026-05-04T12:30:00.000"
    )]
    [InlineData("kafka-consumer-groups --reset-offsets --group g --all-topics --dry-run --by-duration 1d", "1d; a day is P1D")]
    [InlineData("kafka-get-offsets --topic-partitions a:0-99999999999", "Invalid rule specification: a:0-99999999999")]
    [InlineData("kafka-log-dirs --describe --broker-list 1,one", "Invalid broker id 'one' in --broker-list")]
    public async Task Out_of_range_or_conflicting_options_fail_with_a_reason(string call, string reason)
    {
        var run = await broker.RunAsync(call.Split(' ')[0], call.Split(' ')[1..]);
        Assert.Equal(1, run.Status);
        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka-log-dirs --describe --json --topic-list none --broker-list", "\"broker\":1,")]
    [InlineData("kafka-get-offsets --topic commas --partitions", "commas:1:0\n")]
    public async Task A_number_list_accepts_spaces_and_a_trailing_comma(string call, string output)
    {
        await broker.RunAsync("kafka-topics", "--create", "--topic", "commas", "--partitions", "2", "--if-not-exists");
        var run = await broker.RunAsync(call.Split(' ')[0], [.. call.Split(' ')[1..], " 1 ,"]);
        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.Contains(output, run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_connection_is_logged_once()
    {
        var config = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            config,
            "default.api.timeout.ms=1500\nrequest.timeout.ms=500\nacks=all\nno.such.key=1\n",
            TestContext.Current.CancellationToken
        );
        var run = await VerbRun.RunAsync("kafka-topics", "--list", "--bootstrap-server", "localhost:1", "--command-config", config);
        File.Delete(config);
        Assert.Equal(1, run.Status);
        Assert.Single(run.Error.Split('\n'), line =>
            line.Contains("WARN Connection to node localhost:1", StringComparison.Ordinal) && line.Contains("Connection refused", StringComparison.Ordinal)
        );
        Assert.Contains("'[no.such.key]'", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topics list \u2013verbose", "\u2013verbose begins with an en-dash")]
    [InlineData("topics create orders 3", "Found non argument parameters: 3")]
    [InlineData("groups list --group-type clasic", "--group-type must be a valid group type")]
    public async Task The_positional_syntax_also_rejects_invalid_arguments(string call, string reason) =>
        Assert.Contains(reason, (await VerbRun.RunAsync([.. call.Split(' '), "--bootstrap-server", broker.Servers])).Error, StringComparison.Ordinal);
}
