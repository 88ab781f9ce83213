using System.Net;
using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Client.Security;
using Barnabas.Client.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Barnabas.Transport.Requests;
using Barnabas.Transport.Sasl.OAuth;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Networking;

public sealed class OAuthTests
{
    private const string Package = "org.apache.kafka.common.security.oauthbearer.";

    private static string UnsignedToken =>
        UnsecuredTokens.Create(new Dictionary<string, string> { ["unsecuredLoginStringClaim_sub"] = "shop" }, DateTimeOffset.UtcNow.AddSeconds(-1));

    [Fact]
    public async Task Record_is_delivered_after_the_token_provider_fails_once_and_the_token_is_reused()
    {
        await using var broker = await StartBrokerAsync();
        var calls = 0;
        var sasl = new SaslOptions
        {
            TokenProvider = _ => ++calls == 1 ? throw new IOException("unavailable") : new(new OAuthBearerToken(UnsignedToken, DateTimeOffset.MaxValue)),
        };
        await using var producer = new Producer<string, string>(
            new ProducerOptions
            {
                BootstrapServers = [broker.BootstrapServers],
                SecurityProtocol = SecurityProtocol.SaslPlaintext,
                Sasl = sasl,
            }
        );
        Assert.Equal(0, (await producer.ProduceAsync(new("orders", "a", "b"), TestTimeout.Token)).Offset);
        Assert.Equal(2, calls);
    }

    [Fact]
    public async Task A_token_is_renewed_before_expiry_or_after_rejection_and_stays_in_use_until_expiry_if_renewal_fails()
    {
        var (clock, calls, fails) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), 0, false);
        var tokens = new ProvidedTokens(
            _ => fails ? throw new IOException("unavailable") : new(new OAuthBearerToken($"t{++calls}", clock.GetUtcNow().AddSeconds(100))),
            clock,
            NullLogger.Instance
        );
        Assert.Equal(["t1", "t1", "t2"], new[] { await AfterAsync(0), await AfterAsync(79), await AfterAsync(2) });
        tokens.Reject("t2");
        Assert.Equal("t3", await AfterAsync(0));
        fails = true;
        Assert.Equal("t3", await AfterAsync(90));
        Assert.EndsWith("unavailable", (await Assert.ThrowsAsync<DisconnectedException>(() => AfterAsync(10))).Message);

        async Task<string> AfterAsync(int seconds)
        {
            clock.Advance(TimeSpan.FromSeconds(seconds));
            return await tokens.GetAsync(TestTimeout.Token);
        }
    }

    [Fact]
    public async Task Valid_token_is_used_after_its_renewal_has_timed_out()
    {
        var (clock, calls) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), 0);
        var tokens = new ProvidedTokens(
            _ => ++calls == 1 ? new(new OAuthBearerToken("t1", clock.GetUtcNow().AddSeconds(100))) : new(new TaskCompletionSource<OAuthBearerToken>().Task),
            clock,
            NullLogger.Instance
        );
        await tokens.GetAsync(TestTimeout.Token);
        clock.Advance(TimeSpan.FromSeconds(90));
        using var timeout = new CancellationTokenSource();
        var renewal = tokens.GetAsync(timeout.Token).AsTask();
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => renewal);

        Assert.Equal("t1", await tokens.GetAsync(TestTimeout.Token));
    }

    [Fact]
    public async Task Client_credentials_need_no_JAAS_line()
    {
        await using var broker = await StartBrokerAsync();
        var url = $"http://127.0.0.1:{FreePorts.Next()}/";
        using var endpoint = new HttpListener { Prefixes = { url } };
        endpoint.Start();
        var options = ProducerOptions.Read(
            new ConfigurationBuilder()
                .AddInMemoryCollection(
                    new Dictionary<string, string?>
                    {
                        ["BootstrapServers"] = broker.BootstrapServers,
                        ["SecurityProtocol"] = "SaslPlaintext",
                        ["Sasl:TokenEndpoint"] = url,
                        ["Sasl:ClientId"] = "shop",
                        ["Sasl:ClientSecret"] = "secret",
                    }
                )
                .Build()
        );
        await using var producer = new Producer<string, string>(options);
        var delivery = producer.ProduceAsync(new("orders", "a", "b"), TestTimeout.Token);
        var call = await endpoint.GetContextAsync().WaitAsync(TestTimeout.Token);
        Assert.Equal($"Basic {Convert.ToBase64String("shop:secret"u8)}", call.Request.Headers["Authorization"]);
        call.Response.Close(Encoding.UTF8.GetBytes($$"""{"access_token":"{{UnsignedToken}}"}"""), willBlock: true);
        Assert.Equal(0, (await delivery).Offset);
    }

    [Fact]
    public async Task Extensions_keep_their_case_and_are_sent_with_the_token()
    {
        var settings = new Dictionary<string, string?>
        {
            ["BootstrapServers"] = "a:1",
            ["SecurityProtocol"] = "SaslSsl",
            ["SaslMechanism"] = "OAuthBearer",
            ["Sasl:Extensions:logicalCluster"] = "one",
        };
        var configured = ProducerOptions.Read(new ConfigurationBuilder().AddInMemoryCollection(settings).Build()).Sasl["sasl.jaas.config"]!;
        var sasl = new SaslOptions(new Dictionary<string, string> { ["sasl.jaas.config"] = configured })
        {
            Extensions = new Dictionary<string, string> { ["poolId"] = "two" },
            TokenProvider = _ => new(new OAuthBearerToken("token", DateTimeOffset.MaxValue)),
        };
        using var exchange = SaslClients.Create(sasl, ClientEnvironment.ForProgram()).NewExchange("a");
        var sent = Encoding.UTF8.GetString((await exchange.EvaluateAsync(default, TestTimeout.Token))!);
        Assert.Equal(["n,,", "auth=Bearer token", "logicalCluster=one", "poolId=two", "", ""], sent.Split('\u0001'));
    }

    [Fact]
    public void Error_names_the_missing_client_secret()
    {
        var sasl = new SaslOptions { TokenEndpoint = "http://127.0.0.1:1/", ClientId = "shop" };
        Assert.Contains("Sasl.ClientSecret", Assert.Throws<ConfigException>(() => SaslClients.Create(sasl, ClientEnvironment.ForProgram())).Message);
    }

    private static Task<TestBroker> StartBrokerAsync() =>
        TestBroker.StartAsync(
            new()
            {
                Properties = new Dictionary<string, string>
                {
                    ["listeners"] = "CLIENT://localhost:0,PLAINTEXT://localhost:0,CONTROLLER://localhost:0",
                    ["advertised.listeners"] = "CLIENT://localhost:0,PLAINTEXT://localhost:0",
                    ["listener.security.protocol.map"] = "CLIENT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                    ["sasl.enabled.mechanisms"] = "OAUTHBEARER",
                    ["listener.name.client.oauthbearer.sasl.server.callback.handler.class"] =
                        Package + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
                    ["listener.name.client.oauthbearer.sasl.jaas.config"] = Package + "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";",
                },
            }
        );
}
