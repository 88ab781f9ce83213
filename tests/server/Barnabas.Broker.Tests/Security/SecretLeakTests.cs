using System.Text;
using Barnabas.Broker.Tests.Support;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Groups;
using Barnabas.Configuration.Topics;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Security;

/// <summary>Plants a marker in every setting of the broker and the clients, and searches the outputs for it.</summary>
public sealed class SecretLeakTests : IDisposable
{
    private const string Marker = "marker-secret";
    private const string Number = "98765431";
    private const sbyte BrokerResource = 4;

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-secrets-").FullName;
    private readonly RecordingLogger _log = new();
    private readonly Dictionary<string, string> _provider = new()
    {
        ["config.providers"] = "file",
        ["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider",
    };

    public SecretLeakTests() => File.WriteAllText(Path.Combine(_directory, "values"), $"text={Marker}\nnumber={Number}\nlist=first, {Marker}\n");

    private IEnumerable<string> Variables => ((string[])["text", "number", "list"]).Select(Variable);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Static_broker_settings_reveal_no_secret_in_errors_or_descriptions()
    {
        var (described, rejected) = (0, 0);
        var keys = ConfigDefinitions.Broker.Keys.Concat(ConfigDefinitions.BrokerExtras.Keys).Where(key => key.Name != "config.providers");
        foreach (var key in keys)
        {
            var isOfListener = key.Name.StartsWith("ssl.", StringComparison.Ordinal) || key.Name.StartsWith("sasl.", StringComparison.Ordinal);
            foreach (var prefix in isOfListener ? ["", "listener.name.plaintext.", "listener.name.plaintext.plain."] : (string[])[""])
            {
                foreach (var value in ValuesOf(key))
                {
                    try
                    {
                        AssertClean(key.Name, Describe(BrokerConfig.Create(NodeProperties(prefix + key.Name, value))));
                        described++;
                    }
                    catch (ConfigException error)
                    {
                        AssertClean(key.Name, error.ToString());
                        rejected++;
                    }
                }
            }
        }
        Assert.True(described > 100 && rejected > 100, $"{described} settings were described and {rejected} rejected");
    }

    [Fact]
    public void Client_settings_reveal_no_secret_in_errors_or_ToString()
    {
        (ConfigDefinition, Func<IReadOnlyDictionary<string, string>, ClientOptions>)[] clients =
        [
            (ConfigDefinitions.Producer, ProducerOptions.Parse),
            (ConfigDefinitions.Consumer, ConsumerOptions.Parse),
            (ConfigDefinitions.Admin, AdminClientOptions.Parse),
        ];
        foreach (var (definition, parse) in clients)
        {
            foreach (var key in definition.Keys.Where(key => key.Name != "config.providers"))
            {
                foreach (var value in ValuesOf(key))
                {
                    var properties = new Dictionary<string, string>(_provider) { ["bootstrap.servers"] = "localhost:9092", [key.Name] = value };
                    string? text = null;
                    var error = Record.Exception(() => text = parse(properties).ToString());
                    AssertClean(key.Name, text ?? error!.ToString());
                }
            }
        }
    }

    [Theory]
    [InlineData("bootstrap.servers")]
    [InlineData("ssl.truststore.location")]
    [InlineData("ssl.truststore.type")]
    [InlineData("sasl.mechanism")]
    [InlineData("sasl.jaas.config")]
    public void Client_construction_errors_reveal_no_resolved_value(string key)
    {
        var options = AdminClientOptions.Parse(
            new Dictionary<string, string>(_provider)
            {
                ["bootstrap.servers"] = "localhost:9092",
                ["security.protocol"] =
                    key == "bootstrap.servers" ? "PLAINTEXT"
                    : key.StartsWith("ssl.", StringComparison.Ordinal) ? "SSL"
                    : "SASL_PLAINTEXT",
                ["sasl.mechanism"] = "PLAIN",
                ["ssl.truststore.location"] = Path.Combine(_directory, "values"),
                [key] = Variable("text"),
            }
        );
        var time = TimeProvider.System;
        var environment = new ClientEnvironment
        {
            Transport = new MemoryTransport(time),
            Time = time,
            Random = new Random(1),
            LoggerFactory = NullLoggerFactory.Instance,
        };
        AssertClean(key, Assert.Throws<ConfigException>(() => new AdminClient(options, environment)).ToString());
    }

    [Fact]
    public async Task Dynamic_settings_reveal_no_resolved_value_in_responses_the_log_or_the_metadata_log()
    {
        var data = Path.Combine(_directory, "data");
        var properties = new Dictionary<string, string>(_provider) { ["metric.reporters"] = Variable("text") };
        var options = TestBrokerOptions.Default with { InMemory = true, LogDirectory = data, Loggers = _log, Properties = properties };
        var accepted = 0;
        await using (var broker = await TestBroker.StartAsync(options))
        {
            await using var client = await RawClient.ConnectAsync(broker);
            // APPEND starts from the static value, and the result is stored.
            Assert.Equal(ErrorCode.None, await AlterAsync(client, "metric.reporters", operation: 2, "other"));
            foreach (var key in ConfigDefinitions.Broker.Keys.Where(key => key.UpdateMode != ConfigUpdateMode.ReadOnly))
            {
                foreach (var name in (string[])[key.Name, "listener.name.plaintext." + key.Name])
                {
                    if (await AlterAsync(client, name, operation: 0, Variable("text")) != ErrorCode.None)
                        continue;
                    accepted++;
                    var describe = new DescribeConfigsRequest { IncludeSynonyms = true };
                    describe.Resources.Add(new() { ResourceType = BrokerResource, ResourceName = "1" });
                    await client.SendAsync(describe, 4);
                    AssertClean(name, Encoding.UTF8.GetString((await client.ReceiveFrameAsync())!));
                    Assert.Equal(ErrorCode.None, await AlterAsync(client, name, operation: 1, null));
                }
            }
        }
        Assert.True(accepted > 10, $"{accepted} settings were accepted");
        AssertClean("the log", string.Join('\n', _log.Lines));
        foreach (var file in Directory.EnumerateFiles(data, "*.log", SearchOption.AllDirectories))
            AssertClean(file, File.ReadAllText(file));
    }

    [Fact]
    public async Task Startup_log_and_errors_show_the_variable_instead_of_its_value()
    {
        var properties = new Dictionary<string, string>(_provider)
        {
            ["log.dirs"] = "/" + Variable("text"),
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:SSL",
            ["ssl.keystore.location"] = Variable("text"),
        };
        var error = await Assert.ThrowsAsync<ConfigException>(() => Brokers.StartAsync(_log, properties));
        Assert.Contains(Variable("text"), error.Message, StringComparison.Ordinal);
        properties.Remove("listener.security.protocol.map");
        await (await Brokers.StartAsync(_log, properties)).DisposeAsync();
        Assert.Contains(_log.Lines, line => line.Text.Contains($"log.dirs=/{Variable("text")}", StringComparison.Ordinal));
        AssertClean("the start", string.Join('\n', _log.Lines) + error);
    }

    private static async Task<ErrorCode> AlterAsync(RawClient client, string name, sbyte operation, string? value)
    {
        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(
            new()
            {
                ResourceType = BrokerResource,
                ResourceName = "1",
                Configs =
                [
                    new()
                    {
                        Name = name,
                        ConfigOperation = operation,
                        Value = value,
                    },
                ],
            }
        );
        var response = (await client.CallAsync(request, 1)).Responses[0];
        AssertClean(name, response.ErrorMessage ?? "");
        return response.ErrorCode;
    }

    private static string Describe(BrokerConfig config)
    {
        var none = new Dictionary<string, string>();
        var entries = BrokerConfigDescriber
            .Describe(config, null)
            .Concat(TopicConfigDescriber.Describe(config, none, null))
            .Concat(TopicConfigDescriber.ResolveEffective(config, none))
            .Concat(GroupConfigDescriber.Describe(config, none, null));
        return string.Join('\n', entries.SelectMany(entry => entry.Synonyms.Select(synonym => synonym.Value).Append(entry.Value)));
    }

    private static void AssertClean(string source, string output)
    {
        foreach (var secret in (string[])[Marker, Number])
        {
            if (output.IndexOf(secret, StringComparison.OrdinalIgnoreCase) is >= 0 and var at)
                Assert.Fail($"{source} reveals the secret: {output[Math.Max(0, at - 200)..(at + secret.Length)]}");
        }
    }

    private string Variable(string key) => $"${{file:{Path.Combine(_directory, "values")}:{key}}}";

    private IEnumerable<string> ValuesOf(ConfigKey key) =>
        key.IsSensitive ? Variables.Append(Marker)
        : key.Name.EndsWith(".url", StringComparison.Ordinal) || key.Name.EndsWith(".endpoint", StringComparison.Ordinal)
            ? Variables.Append($"https://user:{Marker}@id.invalid/path?key={Marker}")
        : Variables;

    private Dictionary<string, string> NodeProperties(string key, string value) =>
        new(_provider)
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.bootstrap.servers"] = "localhost:9093",
            [key] = value,
        };
}
