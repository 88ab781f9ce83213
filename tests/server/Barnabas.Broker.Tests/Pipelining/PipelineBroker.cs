using System.Text;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>A broker shared by all request pairs. It has users, ACLs, tokens and two log directories, so that every API has state to change.</summary>
public sealed class PipelineBroker : IAsyncLifetime
{
    public const string FirstDirectory = "/first";
    public const string SecondDirectory = "/second";
    private const int ControllerPort = 9093;

    private TestBroker _broker = null!;

    /// <summary>The advertised APIs and their highest versions.</summary>
    internal IReadOnlyDictionary<ApiKey, short> Served { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                InMemory = true,
                Properties = new Dictionary<string, string>
                {
                    ["log.dirs"] = $"{FirstDirectory},{SecondDirectory}",
                    ["listeners"] = $"SASL_PLAINTEXT://localhost:9092,CONTROLLER://localhost:{ControllerPort}",
                    ["advertised.listeners"] = "SASL_PLAINTEXT://localhost:9092",
                    ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
                    ["inter.broker.listener.name"] = "SASL_PLAINTEXT",
                    ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
                    ["sasl.enabled.mechanisms"] = "PLAIN",
                    ["listener.name.sasl_plaintext.plain.sasl.jaas.config"] =
                        """org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="alice-secret";""",
                    ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    ["super.users"] = "User:alice;User:ANONYMOUS",
                    ["delegation.token.secret.key"] = "cluster-secret",
                },
            }
        );
        await using var raw = await ConnectRawAsync();
        var response = await raw.CallAsync(new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 3);
        Served = response.ApiKeys.ToDictionary(api => (ApiKey)api.ApiKey, api => api.MaxVersion);
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    /// <summary>Opens a dedicated connection for one test, whose resources all use the given name.</summary>
    internal async Task<PipelineClient> ConnectAsync(string name) => new(await ConnectRawAsync(), this, name);

    /// <summary>Registers another broker, which never starts.</summary>
    internal async Task RegisterAsync(int brokerId)
    {
        await using var controller = await RawClient.ConnectAsync(_broker, ControllerPort);
        var supported = await controller.CallAsync(new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 4);
        var request = new BrokerRegistrationRequest
        {
            BrokerId = brokerId,
            ClusterId = _broker.ClusterId,
            IncarnationId = new Uuid(77, brokerId),
            Listeners =
            [
                new()
                {
                    Name = "SASL_PLAINTEXT",
                    Host = "localhost",
                    Port = 9192,
                    SecurityProtocol = 2,
                },
            ],
            Features = supported.SupportedFeatures.ConvertAll(feature => new BrokerRegistrationRequest.Feature
            {
                Name = feature.Name,
                MinSupportedVersion = feature.MinVersion,
                MaxSupportedVersion = feature.MaxVersion,
            }),
            LogDirs = [new Uuid(5000, brokerId)],
        };
        Assert.Equal(ErrorCode.None, (await controller.CallAsync(request, 4)).ErrorCode);
    }

    private async Task<RawClient> ConnectRawAsync()
    {
        var raw = await RawClient.ConnectAsync(_broker);
        // The SASL requests can be pipelined too.
        await raw.SendTogetherAsync(
            (new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1),
            (new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes("\0alice\0alice-secret") }, 2)
        );
        Assert.Equal(ErrorCode.None, (await raw.ReceiveAsync<SaslHandshakeResponse>(1))!.ErrorCode);
        Assert.Equal(ErrorCode.None, (await raw.ReceiveAsync<SaslAuthenticateResponse>(2))!.ErrorCode);
        return raw;
    }
}
