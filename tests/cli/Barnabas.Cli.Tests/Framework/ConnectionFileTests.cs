using System.Text;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Tests.Support;

namespace Barnabas.Cli.Tests.Framework;

/// <summary>Checks the rules of BARNABAS_COMMAND_CONFIG for every client tool.</summary>
public sealed class ConnectionFileTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    // A client that receives this protocol rejects it by name, before it connects.
    private const string Marker = "FROM_THE_FILE";
    private const string Secured = $"security.protocol={Marker}\n";
    private const string Notice = "Using the cluster at ";

    // @ marks the place of the connection options. Each tool also says whether it may change the cluster.
    private static readonly Dictionary<string, bool> s_tools = new()
    {
        ["kafka-acls @ --list"] = false,
        ["kafka-acls @ --remove --topic t --force"] = true,
        ["kafka-avro-console-consumer @ --topic t"] = false,
        ["kafka-avro-console-producer @ --topic t --reader-property value.schema=\"int\""] = true,
        ["kafka-broker-api-versions @"] = false,
        ["kafka-client-metrics @ --list"] = false,
        ["kafka-cluster cluster-id @"] = false,
        ["kafka-cluster unregister @ --id 9"] = true,
        ["kafka-configs @ --describe --topic t"] = false,
        ["kafka-console-consumer @ --topic t"] = false,
        ["kafka-console-producer @ --topic t"] = true,
        ["kafka-console-share-consumer @ --topic t"] = false,
        ["kafka-consumer-groups @ --reset-offsets --group g --all-topics --to-latest --execute --export"] = true,
        ["kafka-consumer-perf-test @ --topic t --num-records 1"] = true,
        ["kafka-delegation-tokens @ --describe"] = false,
        ["kafka-delete-records @ --offset-json-file OFFSETS"] = true,
        ["kafka-e2e-latency @ --topic t --num-records 1 --producer-acks 1 --record-size 1"] = true,
        ["kafka-features @ describe"] = false,
        ["kafka-get-offsets @"] = false,
        ["kafka-groups @ --list"] = false,
        ["kafka-json-schema-console-consumer @ --topic t"] = false,
        ["kafka-json-schema-console-producer @ --topic t --reader-property value.schema={}"] = true,
        ["kafka-leader-election @ --election-type preferred --all-topic-partitions"] = true,
        ["kafka-log-dirs @ --describe"] = false,
        ["kafka-metadata-quorum @ describe --status"] = false,
        ["kafka-preferred-replica-election @"] = true,
        ["kafka-producer-perf-test @ --topic t --num-records 1 --record-size 1 --throughput -1"] = true,
        ["kafka-protobuf-console-consumer @ --topic t"] = false,
        ["kafka-protobuf-console-producer @ --topic t --reader-property value.schema=message\tM{}"] = true,
        ["kafka-reassign-partitions @ --list"] = false,
        ["kafka-replica-verification @"] = false,
        ["kafka-share-consumer-perf-test @ --topic t --num-records 1"] = true,
        ["kafka-share-groups @ --delete --group g"] = true,
        ["kafka-streams-application-reset @ --application-id a"] = true,
        ["kafka-streams-groups @ --list"] = false,
        ["kafka-topics @ --delete --topic t"] = true,
        ["kafka-transactions @ list"] = false,
        ["kafka-verifiable-consumer @ --topic t --group-id g"] = false,
        ["kafka-verifiable-producer @ --topic t --max-messages 0"] = true,
        ["kafka-verifiable-share-consumer @ --topic t --group-id g"] = false,
        ["apply @ PIPELINE"] = true,
        ["export @ FOLDER/export"] = false,
        ["cluster health @"] = false,
        ["cluster decommission 9 @"] = true,
        ["dead-letters replay @ --topic t"] = true,
        ["explain topic t @"] = false,
        ["query @ SELECT\t1"] = false,
        ["tiered-storage prune @ --from file://FOLDER"] = true,
        ["topics delete t @"] = true,
    };

    public static TheoryData<string> Tools() => new(s_tools.Keys);

    [Fact]
    public void The_table_has_every_client_tool_and_no_server()
    {
        var listed = s_tools.Keys.Select(line => VerbCatalog.TryFind(line.Split(' ')[0], out var entry) ? entry.Name : line);
        Assert.Equal(VerbCatalog.Entries.Where(entry => entry.IsClientTool).Select(entry => entry.Name).Order(), listed.Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Tools))]
    public async Task A_tool_needs_no_connection_options_and_names_the_cluster_that_it_changes(string tool)
    {
        using var file = new TemporaryFile($"bootstrap.servers={broker.Servers}\n{Secured}");
        var run = await RunAsync(file.Path, tool, "");
        Assert.Contains(Marker, run.Error, StringComparison.Ordinal);
        Assert.Equal(s_tools[tool], run.Error.Contains(Notice + broker.Servers, StringComparison.Ordinal));
        Assert.DoesNotContain(Notice, run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Tools))]
    public async Task Another_address_does_not_get_the_credentials(string tool)
    {
        using var file = new TemporaryFile($"bootstrap.servers=localhost:1\n{Secured}");
        var run = await RunAsync(file.Path, tool, $"--bootstrap-server {broker.Servers}");
        Assert.Contains($"Not using the settings of {ConnectionFile.Variable}", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Marker, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Tools))]
    public async Task An_explicit_file_does_not_get_the_address(string tool)
    {
        using var file = new TemporaryFile($"bootstrap.servers={broker.Servers}");
        using var other = new TemporaryFile(Secured);
        var run = await RunAsync(file.Path, tool, $"--command-config {other.Path}");
        Assert.Equal(1, run.Status);
        Assert.Contains($"{other.Path} replaces the file of {ConnectionFile.Variable}", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Tools))]
    public async Task A_missing_file_is_an_error_that_names_the_variable(string tool)
    {
        var run = await RunAsync("missing.properties", tool, "");
        Assert.Equal(1, run.Status);
        Assert.Contains($"{ConnectionFile.Variable}: missing.properties (No such file or directory)", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka-topics @ --list", "--bootstrap-server LOCALHOST:2", true)]
    [InlineData("kafka-features @ describe", "--bootstrap-controller localhost:3", true)]
    [InlineData("kafka-topics @ --list", "--bootstrap-server localhost:2,BROKER", false)]
    [InlineData("kafka-features @ describe", "--bootstrap-controller BROKER", false)]
    [InlineData("kafka-features @ describe", "--bootstrap-s=BROKER", false)]
    [InlineData("kafka-cluster cluster-id @", "-b BROKER", false)]
    [InlineData("kafka-get-offsets @", "--broker-list BROKER", false)]
    [InlineData("kafka-console-producer @ --topic t", "--command-property bootstrap.servers=BROKER", false)]
    [InlineData("kafka-producer-perf-test @ --topic t --num-records 1 --record-size 1 --throughput -1", "--producer-props bootstrap.servers=BROKER", false)]
    public async Task An_explicit_address_gets_the_credentials_only_if_the_file_lists_it(string tool, string options, bool isListed)
    {
        using var file = new TemporaryFile($"bootstrap.servers=localhost:1, localhost:2\nbootstrap.controllers=localhost:3\n{Secured}");
        var run = await RunAsync(file.Path, tool, options.Replace("BROKER", broker.Servers, StringComparison.Ordinal));
        Assert.Equal((isListed, !isListed), (run.Error.Contains(Marker, StringComparison.Ordinal), run.Error.Contains("Not using", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("kafka-console-producer @ --topic t", "--producer.config")]
    [InlineData("kafka-console-consumer @ --topic t", "--consumer.config")]
    [InlineData("kafka-console-share-consumer @ --topic t", "--consumer-config")]
    [InlineData("kafka-leader-election @ --election-type preferred --all-topic-partitions", "--admin.config")]
    [InlineData("kafka-streams-application-reset @ --application-id a", "--config-file")]
    [InlineData("kafka-cluster cluster-id @", "--config")]
    public async Task An_explicit_file_with_an_address_replaces_the_variable(string tool, string option)
    {
        using var file = new TemporaryFile($"bootstrap.servers={broker.Servers}\n{Secured}");
        Assert.Contains(Marker, (await RunAsync("missing.properties", tool, $"{option} {file.Path}")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("security.protocol=SSL", "has no bootstrap.servers")]
    [InlineData("bootstrap.servers=localhost", "Invalid url in bootstrap.servers")]
    [InlineData("bootstrap.servers=localhost:1\nbasic.auth.user.info=a:b", "has no schema.registry.url")]
    public async Task An_incomplete_file_is_an_error(string text, string reason)
    {
        using var file = new TemporaryFile(text);
        Assert.Matches($"^{ConnectionFile.Variable}: .*{reason}", (await RunAsync(file.Path, "topics list @", "")).Error);
    }

    [Fact]
    public async Task Tools_reach_the_cluster_without_warnings_about_the_keys_of_services()
    {
        using var file = new TemporaryFile(
            $"""
            bootstrap.servers={broker.Servers}
            bootstrap.controllers=localhost:1
            connect.url=http://localhost:1
            connect.ssl.truststore.type=PEM
            schema.registry.url=http://localhost:1
            basic.auth.user.info=ann:secret
            """
        );
        var notice = $"{Notice}{broker.Servers} ({ConnectionFile.Variable}={file.Path}).\n";
        Assert.Equal(new(0, "Created topic shared.\n", notice), await VerbRun.RunWithConnectionFileAsync(file.Path, "kafka-topics --create --topic shared"));
        Assert.Equal(new(0, "", notice), await VerbRun.RunWithConnectionFileAsync(file.Path, "kafka-console-producer --topic shared"));
        Assert.Equal(new(0, "shared\n", ""), await VerbRun.RunWithConnectionFileAsync(file.Path, "topics list shared"));
    }

    [Theory]
    [InlineData("explain connector c", "--connect ")]
    [InlineData("kafka-avro-console-producer --topic t --reader-property value.schema.id=1", "--reader-property schema.registry.url=")]
    public async Task A_service_gets_the_credentials_only_at_the_URL_of_the_file(string command, string option)
    {
        await using var own = new ScriptedHttpServer(_ => ScriptedHttpServer.Response(404));
        await using var other = new ScriptedHttpServer(_ => ScriptedHttpServer.Response(404));
        using var file = new TemporaryFile(
            $"""
            bootstrap.servers={broker.Servers}
            connect.url={own.Url.Replace("//", "//ann:secret@", StringComparison.Ordinal)}
            schema.registry.url={own.Url}
            basic.auth.user.info=ann:secret
            """
        );
        var login = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("ann:secret"))}";
        Assert.Equal(login, await LoginAsync(own, command));
        Assert.Equal(login, await LoginAsync(own, $"{command} {option}{own.Url}/"));
        Assert.Null(await LoginAsync(other, $"{command} {option}{other.Url}"));

        async Task<string?> LoginAsync(ScriptedHttpServer server, string line)
        {
            server.Requests.Clear();
            await VerbRun.RunWithConnectionFileAsync(file.Path, line);
            return Assert.Single(server.Requests.Select(request => request.Headers.GetValueOrDefault("Authorization")).Distinct());
        }
    }

    // The command is interrupted from its start, so it ends after it has configured its clients.
    private static async Task<VerbRun> RunAsync(string path, string tool, string options)
    {
        using var offsets = new TemporaryFile("""{"version":1,"partitions":[{"topic":"t","partition":0,"offset":0}]}""");
        var line = tool.Replace(" @", options.Length > 0 ? " " + options : "", StringComparison.Ordinal)
            .Replace("OFFSETS", offsets.Path, StringComparison.Ordinal)
            .Replace("PIPELINE", Path.Combine(Repository.Root, "samples", "plant", "topics.yaml"), StringComparison.Ordinal)
            .Replace("FOLDER", AppContext.BaseDirectory, StringComparison.Ordinal);
        return await VerbRun.RunWithConnectionFileAsync(path, line, new CancellationToken(canceled: true));
    }
}
