using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Producer;
using Barnabas.Client.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Transport;
using Barnabas.Transport.Requests;

namespace Barnabas.Client.Tests.Networking;

public sealed class SecurityOptionsTests
{
    [Theory]
    [InlineData("SASL_PLAINTEXT", null, "sasl.mechanism: unsupported SASL mechanism")]
    [InlineData("SASL_SSL", "PLAIN", "Could not find a 'KafkaClient' entry in the JAAS configuration.")]
    public async Task Incomplete_security_configuration_is_rejected_before_connecting(string protocol, string? mechanism, string message)
    {
        await using var broker = await MockBroker.StartAsync();
        var properties = Properties(broker, ("security.protocol", protocol), ("sasl.mechanism", mechanism ?? "NONE-SUCH"));
        Action[] clients =
        [
            () => _ = new AdminClient(AdminClientOptions.Parse(properties), broker.Environment),
            () => _ = new Producer<string?, string?>(ProducerOptions.Parse(properties), Serializers.Utf8, Serializers.Utf8, broker.Environment),
            () => _ = new Consumer<string?, string?>(ConsumerOptions.Parse(properties), Deserializers.Utf8, Deserializers.Utf8, broker.Environment),
        ];
        foreach (var client in clients)
            Assert.Contains(message, Assert.Throws<ConfigException>(client).Message);
        Assert.Empty(broker.Received);
    }

    [Fact]
    public async Task Client_uses_custom_security_and_authenticator_hooks()
    {
        await using var broker = await MockBroker.StartAsync();
        broker.WithTopic("topic", 1);
        var passage = new Passage();
        await using var admin = new AdminClient(
            AdminClientOptions.Parse(Properties(broker, ("security.protocol", "sasl_ssl"))),
            broker.Environment with
            {
                Security = passage,
                Authenticator = passage,
            }
        );
        Assert.Single(await admin.ListTopicsAsync(cancellationToken: TestTimeout.Token));
        Assert.Equal((true, true), (passage.HasSecured, passage.HasAuthenticated));
    }

    [Fact]
    public async Task Unused_properties_are_logged_as_a_warning()
    {
        await using var broker = await MockBroker.StartAsync();
        using var warnings = new Warnings();
        var options = AdminClientOptions.Parse(
            Properties(broker, ("ssl.truststore.location", "/trust.jks"), ("sasl.mechanism", "PLAIN"), ("client.id", "c"), ("no.such.thing", "1"))
        );
        await using var admin = new AdminClient(options, broker.Environment with { LoggerFactory = warnings });
        Assert.Equal(
            [
                "These configurations '[no.such.thing]' were supplied but are not used yet.",
                "These configurations '[sasl.mechanism, ssl.truststore.location]' have no effect on this client and are ignored.",
            ],
            warnings.Messages
        );
    }

    [Fact]
    public async Task Producer_reauthenticates_before_its_session_expires()
    {
        await using var broker = await ModelBroker.StartAsync();
        var logins = new Logins();
        await using var producer = new Producer<string?, string?>(
            new ProducerOptions { BootstrapServers = [broker.Address] },
            Serializers.Utf8,
            Serializers.Utf8,
            broker.Environment(1) with
            {
                Time = logins,
                Authenticator = logins,
            }
        );
        await producer.ProduceAsync(new("topic", null, "first"), TestTimeout.Token);
        var before = logins.Count;
        logins.Later = TimeSpan.FromSeconds(20);
        await producer.ProduceAsync(new("topic", null, "later"), TestTimeout.Token);
        Assert.Equal(before + 1, logins.Count);
    }

    private static Dictionary<string, string> Properties(MockBroker broker, params (string Name, string Value)[] more)
    {
        var properties = new Dictionary<string, string> { ["bootstrap.servers"] = broker.BootstrapServer };
        foreach (var (name, value) in more)
            properties[name] = value;
        return properties;
    }

    /// <summary>An authenticator with ten-second sessions and an adjustable clock.</summary>
    private sealed class Logins : TimeProvider, IConnectionAuthenticator
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public TimeSpan Later { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Later.TotalSeconds * TimestampFrequency);

        public ValueTask<long?> AuthenticateAsync(RequestConnection connection, ApiVersionTable versions, Node node, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _count);
            return new ValueTask<long?>(GetTimestamp() + (10 * TimestampFrequency));
        }
    }

    private sealed class Passage : IConnectionSecurity, IConnectionAuthenticator
    {
        public volatile bool HasSecured;
        public volatile bool HasAuthenticated;

        public ValueTask<ITransportConnection> SecureAsync(ITransportConnection connection, Node node, CancellationToken cancellationToken)
        {
            HasSecured = true;
            return ValueTask.FromResult(connection);
        }

        public ValueTask<long?> AuthenticateAsync(RequestConnection connection, ApiVersionTable versions, Node node, CancellationToken cancellationToken)
        {
            HasAuthenticated = true;
            return new ValueTask<long?>((long?)null);
        }
    }
}
