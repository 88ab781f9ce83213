using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Connect.Tasks;
using Barnabas.Server;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Tests.Verbs;

/// <summary>Tests for hand-edited configuration files and their error messages.</summary>
public sealed class ConfigFileInputTests : IDisposable
{
    private const string Node =
        "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=localhost:1\n"
        + "listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0\ncontroller.listener.names=CONTROLLER\n"
        + "barnabas.format.empty.directories=true\n";
    private const string Worker =
        "bootstrap.servers=localhost:1\nkey.converter=org.apache.kafka.connect.storage.StringConverter\n"
        + "value.converter=org.apache.kafka.connect.storage.StringConverter\noffset.storage.file.filename=none\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-typed").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(
        "kafka-server-start",
        Node + "listener.name.plaintext.ssl.client.auth=REQUIRED",
        "Invalid value REQUIRED for configuration listener.name.plaintext.ssl.client.auth: String must be one of: required, requested, none"
    )]
    [InlineData("kafka-server-start", Node + "log.dirs=data # big disk", "log.dirs=data # big disk: a trailing comment is part of the value")]
    [InlineData("kafka-server-start", "# all gone\n", "server.properties is empty: a node needs at least process.roles, node.id and listeners")]
    [InlineData("connect-standalone", Worker + "producer.acks=7", "Invalid value 7 for configuration producer.acks: String must be one of: all, -1, 0, 1")]
    [InlineData(
        "connect-standalone",
        Worker + "listeners=",
        "Invalid value for listeners, at least one URL is expected, ex: http://localhost:8080,https://localhost:8443."
    )]
    [InlineData(
        "connect-standalone",
        Worker + "listeners.https.ssl.client.auth=true",
        "Invalid value true for configuration listeners.https.ssl.client.auth: String must be one of: required, requested, none"
    )]
    public async Task An_invalid_value_gives_a_one_line_error_with_its_key(string verb, string lines, string message)
    {
        var file = Write("server.properties", lines);
        var run = await VerbRun.RunAsync(verb, file);
        Assert.Equal(1, run.Status);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Single(run.Error.TrimEnd('\n').Split('\n'));
    }

    [Fact]
    public async Task A_configuration_error_includes_the_file_path()
    {
        var file = Write("server.properties", Node + "num.partitions=many");
        Assert.Equal(
            $"{file}: Invalid value many for configuration num.partitions: Not a number of type INT\n",
            (await VerbRun.RunAsync("kafka-server-start", file)).Error
        );
    }

    [Fact]
    public async Task A_client_config_error_names_the_file_only_if_the_value_came_from_it()
    {
        var file = Write("client.properties", "acks=al\n");
        string[] call = ["kafka-console-producer", "--bootstrap-server", "localhost:1", "--topic", "t", "--command-config", file];
        const string ExpectedError = "Invalid value al for configuration acks: String must be one of: all, -1, 0, 1\n";
        Assert.Equal($"{file}: {ExpectedError}", (await VerbRun.RunAsync(call)).Error);
        Assert.Equal(ExpectedError, (await VerbRun.RunAsync([.. call, "--command-property", "acks=al"])).Error);
    }

    [Fact]
    public void Connector_JSON_numbers_and_booleans_keep_their_original_text()
    {
        const string text = """{"name": "a", "config": {"yes": true, "no": false, "price": 1.50, "none": null, "twice": 1, "twice": "é"}}""";
        foreach (var encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode])
        {
            var file = Path.Combine(_folder, "a.json");
            File.WriteAllText(file, text, encoding);
            Assert.Equal(
                new Dictionary<string, string>
                {
                    ["yes"] = "true",
                    ["no"] = "false",
                    ["price"] = "1.50",
                    ["twice"] = "é",
                    ["name"] = "a",
                },
                ConnectFiles.Connector(file).Configs
            );
        }
    }

    [Fact]
    public void A_connector_file_accepts_the_name_and_initial_state_of_a_REST_request()
    {
        Assert.Equal(TargetState.Started, ConnectFiles.Connector(Write("a.json", """{"name":"a","config":{"x":"1"}}""")).Target);
        Assert.Equal(TargetState.Stopped, ConnectFiles.Connector(Write("b.json", """{"name":"a","config":{"name":"a"},"initial_state":"stopped"}""")).Target);
        Assert.Contains(
            "not one of RUNNING, PAUSED, STOPPED",
            Assert.Throws<HostException>(() => ConnectFiles.Connector(Write("c.json", """{"name":"a","config":{},"initial_state":"off"}"""))).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "the name a does not match the name b in config",
            Assert.Throws<HostException>(() => ConnectFiles.Connector(Write("d.json", """{"name":"a","config":{"name":"b"}}"""))).Message,
            StringComparison.Ordinal
        );
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
