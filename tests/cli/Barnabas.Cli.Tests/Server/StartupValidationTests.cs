using Barnabas.Cli.Tests.Support;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Tests for <c>kafka-server-start --check</c>.</summary>
public sealed class StartupValidationTests : IDisposable
{
    private const string Node = """
        process.roles=broker,controller
        node.id=1
        controller.quorum.voters=1@localhost:1,2@localhost:2,3@localhost:3
        listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0
        controller.listener.names=CONTROLLER
        """;
    private const string Authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";
    private const string SslMap = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT";
    private const string Sasl = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT\n";
    private const string PlainWithoutUser = """
        sasl.enabled.mechanisms=PLAIN
        sasl.mechanism.controller.protocol=PLAIN
        listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";
        """;
    private const string Scram = """
        sasl.enabled.mechanisms=SCRAM-SHA-256
        sasl.mechanism.controller.protocol=SCRAM-SHA-256
        listener.name.controller.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";
        """;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("barnabas-check");

    private string Data => Path.Combine(_root.FullName, "data").Replace('\\', '/');

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("authorizer.class.name=Typo", "Typo")]
    [InlineData("barnabas.metrics.listener=9404", "must be host:port")]
    [InlineData("barnabas.otlp.endpoint=localhost", "must be an http or https address")]
    [InlineData("listeners=PLAINTEXT://localhost:0,SSL://localhost:4,CONTROLLER://localhost:1\n" + SslMap, "needs a certificate")]
    [InlineData(Sasl + PlainWithoutUser, "cannot connect to other controllers")]
    public async Task The_check_and_startup_reject_the_same_settings(string lines, string message)
    {
        await AssertRejectedAsync(message, Write(lines), "--check");
        await AssertRejectedAsync(message, Write(lines));
    }

    [Theory]
    [InlineData(Authorizer + "super.users=User:admin", "super.users does not include User:ANONYMOUS")]
    [InlineData(Sasl + Scram, "only after the quorum has formed")]
    [InlineData("listeners=PLAINTEXT://192.0.2.99:9092,CONTROLLER://localhost:1", "failed to bind to 192.0.2.99")]
    [InlineData("barnabas.metrics.listener=192.0.2.99:9404", "failed to bind to 192.0.2.99")]
    public Task The_check_rejects_foreign_addresses_and_a_quorum_that_cannot_form(string lines, string message) =>
        AssertRejectedAsync(message, Write(lines), "--check");

    [Fact]
    public async Task The_check_rejects_the_directory_of_another_node()
    {
        Assert.Equal(0, (await VerbRun.RunAsync("kafka-storage", "format", "-t", "q1Sh-9_ISia_zwGINzRvyQ", "-c", Write(""))).Status);

        await AssertRejectedAsync("Stored node id 1", Write("node.id=2"), "--check");
    }

    [Fact]
    public async Task The_check_rejects_an_added_directory_that_is_not_formatted()
    {
        Assert.Equal(0, (await VerbRun.RunAsync("kafka-storage", "format", "-t", "q1Sh-9_ISia_zwGINzRvyQ", "-c", Write(""))).Status);

        await AssertRejectedAsync("No `meta.properties` found", Write($"log.dirs={Data},{Data}.added"), "--check");
        await AssertRejectedAsync("No readable meta.properties", Write($"log.dirs={Data}.mistyped"), "--check");
        await AssertRejectedAsync("It is the metadata directory", Write($"log.dirs={Data}.added,{Data}"), "--check");
    }

    [Fact]
    public async Task The_check_accepts_a_port_in_use_and_formats_nothing()
    {
        await using var running = await new SocketTransport().ListenAsync("localhost", 0);
        var listeners = $"listeners=PLAINTEXT://localhost:{running.LocalEndPoint.Port},CONTROLLER://localhost:1";
        var file = Write($"{Authorizer}super.users=User:ANONYMOUS\nbarnabas.format.empty.directories=true\n{listeners}");

        var run = await VerbRun.RunAsync("kafka-server-start", file, "--check");

        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.False(Directory.Exists(Data));
    }

    private static async Task AssertRejectedAsync(string message, params string[] arguments)
    {
        var run = await VerbRun.RunAsync(["kafka-server-start", .. arguments]);
        Assert.Equal(1, run.Status);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
    }

    private string Write(string lines)
    {
        var file = Path.Combine(_root.FullName, "server.properties");
        File.WriteAllText(file, $"{Node}\nlog.dirs={Data}\n{lines}\n");
        return file;
    }
}
