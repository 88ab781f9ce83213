namespace Barnabas.Interop.Tests;

/// <summary>The schema registry as a process, with Confluent's Python serializers.</summary>
public sealed class SchemaRegistryTests : IDisposable
{
    private readonly DataFolder _folder = new();
    private readonly string _url = $"http://127.0.0.1:{FreePorts.Next()}";

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Confluent_serializers_work_with_the_embedded_registry()
    {
        using var node = StartNode();
        await node.WaitForAsync(line => line == $"  schemas  {_url}");

        await CheckSerializersAsync();
        Assert.Equal(0, await node.EndAsync());
    }

    [Fact]
    [LongScenario]
    public async Task Confluent_serializers_work_with_a_registry_on_Apache_Kafka()
    {
        await using var kafka = await ServerProcess.StartAsync(Distribution.ApacheKafka(), _folder);
        var file = Path.Combine(_folder.Path, "schema-registry.properties");
        var shipped = await File.ReadAllTextAsync(Path.Combine(Distribution.Barnabas.Home, "etc", "schema-registry", "schema-registry.properties"));
        await File.WriteAllTextAsync(file, $"{shipped}listeners={_url}\nkafkastore.bootstrap.servers={kafka.Bootstrap}\n");
        using var registry = Start("schema-registry-start", file);
        await registry.WaitForAsync(line => line.Contains("Server started, listening for requests", StringComparison.Ordinal));

        await CheckSerializersAsync();
        Assert.Equal(0, await registry.EndAsync());
    }

    [Theory]
    [InlineData("authoriz", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")]
    [InlineData(
        "no PLAINTEXT listener",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
        "inter.broker.listener.name=PLAINTEXT",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanism.inter.broker.protocol=PLAIN",
        "listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=n password=p user_n=p;"
    )]
    public async Task The_embedded_registry_does_not_borrow_the_permissions_of_a_secured_node(string reason, params string[] settings)
    {
        using var node = StartNode(settings);
        await node.WaitForAsync(line => line.StartsWith("  schemas", StringComparison.Ordinal));

        Assert.Matches($"(?i)does not run.*{reason}", node.Lines[^1]);
    }

    private async Task CheckSerializersAsync()
    {
        var script = Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Interop.Tests", "registry_serializers.py");
        var result = await Command.RunAsync(DataTools.Python, [script, $"localhost:{_folder.Port}", _url]);
        Assert.Equal(["avro [1] 409", "json [1] 409", "protobuf [1] 409"], result.EnsureSuccess().Lines);
    }

    private PrintingProcess StartNode(params string[] settings) =>
        Start([
            .. $"start --port {_folder.Port} --console-listener none --schema-registry --schema-registry-listener {_url} --data".Split(' '),
            _folder.LogDirectory,
            .. settings.SelectMany(setting => (string[])["--override", setting]),
        ]);

    private PrintingProcess Start(params string[] arguments) =>
        new("sh", ["-c", "export LOG_DIR=\"$0\"; exec \"$@\" 2>&1", _folder.Path, Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas"), .. arguments]);
}
