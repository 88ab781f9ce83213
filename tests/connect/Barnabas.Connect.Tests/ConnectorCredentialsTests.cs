using System.Net;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Worker;
using Barnabas.Testing;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The clients of connectors never use the worker's own credentials.</summary>
public sealed class ConnectorCredentialsTests : IDisposable
{
    private const string Module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    private const string WorkerLogin = Module + " username=\"worker\" password=\"worker-secret\";";
    private const string TeamLogin = Module + " username=\"team\" password=\"team-secret\";";

    private static readonly Dictionary<string, string> Credentials = new()
    {
        ["sasl.jaas.config"] = WorkerLogin,
        ["sasl.oauthbearer.client.credentials.client.secret"] = "a",
        ["ssl.keystore.location"] = "b",
        ["ssl.keystore.password"] = "c",
        ["ssl.keystore.key"] = "d",
        ["ssl.key.password"] = "e",
    };

    private readonly SecretsFile _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Fact]
    public void The_credentials_of_the_worker_are_not_inherited()
    {
        foreach (var (prefix, _) in WorkerConfig.Clients)
        {
            var settings = Settings().For(prefix, new Dictionary<string, string>());

            Assert.Empty(Credentials.Keys.Intersect(settings.Values.Keys));
            Assert.Equal(("SASL_SSL", "trusted"), (settings.Values["security.protocol"], settings.Values["ssl.truststore.location"]));
            var error = Assert.Throws<ConnectException>(settings.RequireLogin);
            Assert.Contains(prefix + "sasl.jaas.config", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(null, TeamLogin, "bootstrap.servers=other:9092", false)]
    [InlineData(null, TeamLogin, "bootstrap.servers=kafka:9092,other:9092", false)]
    [InlineData(null, TeamLogin, "sasl.oauthbearer.token.endpoint.url=https://other/token", false)]
    [InlineData(null, TeamLogin, "security.protocol=SASL_PLAINTEXT", false)]
    [InlineData("Principal", TeamLogin, "security.protocol=SASL_PLAINTEXT", false)]
    [InlineData(null, TeamLogin, "bootstrap.servers= kafka:9092", true)]
    [InlineData(null, TeamLogin, "security.protocol=sasl_ssl", true)]
    [InlineData("All", TeamLogin, "bootstrap.servers=other:9092", true)]
    [InlineData("All", WorkerLogin, "bootstrap.servers=other:9092", false)]
    public void A_connector_redirects_the_producer_login_only_if_the_policy_explicitly_allows_it(string? policy, string login, string setting, bool isUsed)
    {
        (string, string)[] worker = [("producer.sasl.jaas.config", login), ("producer.sasl.oauthbearer.client.credentials.client.secret", "secret")];
        var settings = Settings(policy is null ? worker : [.. worker, (ClientOverridePolicy.Key, policy)]);
        var (key, value) = ("producer.override." + setting.Split('=')[0], setting.Split('=')[1]);

        var client = settings.For("producer.", new Dictionary<string, string> { [key] = value });

        Assert.Equal(isUsed ? login : null, client.Values.GetValueOrDefault("sasl.jaas.config"));
        Assert.Equal(isUsed || policy == "All", client.Values.ContainsValue("secret"));
        if (!isUsed)
            Assert.Contains(key, Assert.Throws<ConnectException>(client.RequireLogin).Message, StringComparison.Ordinal);
        var own = new Dictionary<string, string> { [key] = value, ["producer.override.sasl.jaas.config"] = "own" };
        Assert.Equal("own", settings.For("producer.", own).RequireLogin()["sasl.jaas.config"]);
    }

    [Theory]
    [InlineData("None", "sasl.jaas.config")]
    [InlineData("Principal", "bootstrap.servers")]
    [InlineData("Allowlist", "client.id")]
    [InlineData("All", "config.providers.own.class")]
    public void Policy_is_enforced_when_a_client_is_created(string policy, string setting)
    {
        foreach (var (prefix, _) in WorkerConfig.Clients)
        {
            var connector = new Dictionary<string, string> { [$"{prefix}override.{setting}"] = "x" };
            var error = Assert.Throws<ConnectException>(() => Settings((ClientOverridePolicy.Key, policy)).For(prefix, connector));
            Assert.Contains($"'{setting}'", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Config_providers_declared_under_a_client_prefix_do_not_resolve_variables_in_connector_overrides()
    {
        var variable = _secrets.Set("id", "resolved");
        var settings = Settings([.. _secrets.Provider.Select(pair => ("consumer." + pair.Key, pair.Value)), ("consumer.client.rack", variable)]);

        var values = settings.For("consumer.", new Dictionary<string, string> { ["consumer.override.client.id"] = variable }).Values;

        Assert.Equal(("resolved", variable), (values["client.rack"], values["client.id"]));
        Assert.DoesNotContain("config.providers", values.Keys);
    }

    [Fact]
    public async Task Connectors_on_a_SASL_cluster_need_their_own_login()
    {
        var address = $"127.0.0.1:{FreePorts.Next()}";
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string>
                {
                    ["listeners"] = $"PLAINTEXT://127.0.0.1:0,SECURE://{address},CONTROLLER://127.0.0.1:0",
                    ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:0,SECURE://{address}",
                    ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SECURE:SASL_PLAINTEXT",
                    ["sasl.enabled.mechanisms"] = "PLAIN",
                    ["listener.name.secure.plain.sasl.jaas.config"] = $"{Module} user_worker=\"worker-secret\" user_team=\"team-secret\";",
                },
            }
        );
        await using var worker = await TestWorker.JoinAsync(
            broker,
            _secrets.Directory,
            new Dictionary<string, string>(_secrets.Provider)
            {
                ["bootstrap.servers"] = address,
                ["security.protocol"] = "SASL_PLAINTEXT",
                ["sasl.mechanism"] = "PLAIN",
                ["sasl.jaas.config"] = WorkerLogin,
            }
        );
        using var script = new Script();
        var login = _secrets.Set("login", TeamLogin);
        (string, string)[] sink = [("connector.class", "ScriptedSink"), ("script", script.Name), ("topics", "in")];
        (string, string)[] source = [("connector.class", "ScriptedSource"), ("script", script.Name)];
        (string, string) consumer = ("consumer.override.sasl.jaas.config", login),
            producer = ("producer.override.sasl.jaas.config", login);
        (string Name, string? Missing, (string, string)[] Config)[] connectors =
        [
            ("sink", "consumer", sink),
            ("source", "producer", source),
            ("own-sink", null, [.. sink, consumer, ("admin.override.sasl.jaas.config", login)]),
            ("own-source", null, [.. source, producer]),
            ("dead-letters", "admin", [.. sink, consumer, producer, ("errors.deadletterqueue.topic.name", "dead")]),
            ("creation", "admin", [.. source, producer, ("topic.creation.default.partitions", "1"), ("topic.creation.default.replication.factor", "1")]),
            ("offsets", "consumer", [.. source, producer, ("offsets.storage.topic", "own-offsets")]),
        ];

        foreach (var connector in connectors)
            await worker.CreateAsync(connector.Name, connector.Config);

        foreach (var (name, missing, _) in connectors)
        {
            if (missing is null)
                await worker.AwaitStateAsync(name, "RUNNING");
            else
                await worker.AwaitFailureAsync(name, $"Set {missing}.sasl.jaas.config in the worker configuration");
        }

        Assert.Equal(HttpStatusCode.OK, (await worker.GetAsync("/connectors/own-sink/offsets")).Status);
        Assert.Equal(HttpStatusCode.InternalServerError, (await worker.GetAsync("/connectors/sink/offsets")).Status);
    }

    [Theory]
    [InlineData("required")]
    [InlineData("none")]
    public async Task Connector_without_the_worker_certificate_fails_only_if_the_listener_requires_one(string clientAuth)
    {
        var certificates = new TestCertificates(_secrets.Directory);
        var port = FreePorts.Next();
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Properties = new Dictionary<string, string>(Stores(certificates.Server))
                {
                    ["listeners"] = $"PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:{port},CONTROLLER://127.0.0.1:0",
                    ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:0,SSL://localhost:{port}",
                    ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
                    ["ssl.client.auth"] = clientAuth,
                },
            }
        );
        await using var worker = await TestWorker.JoinAsync(
            broker,
            _secrets.Directory,
            new Dictionary<string, string>(Stores(certificates.Client))
            {
                ["bootstrap.servers"] = $"localhost:{port}",
                ["security.protocol"] = "SSL",
                ["consumer.request.timeout.ms"] = clientAuth == "required" ? "1000" : "60000",
                ["admin.request.timeout.ms"] = clientAuth == "required" ? "1000" : "60000",
                ["producer.ssl.keystore.type"] = "PEM",
                ["producer.ssl.keystore.location"] = certificates.Client + ".pem",
            }
        );
        using var script = new Script();

        await worker.CreateAsync("c", ("connector.class", "ScriptedSink"), ("script", script.Name), ("topics", "in"));

        if (clientAuth == "required")
            await worker.AwaitFailureAsync("c", "Set consumer.ssl.keystore.* in the worker configuration");
        else
            await worker.AwaitStateAsync("c", "RUNNING");

        // Only the admin client for the source's own offsets topic lacks a certificate.
        using var source = new Script();
        await worker.CreateAsync(
            "s",
            ("connector.class", "ScriptedSource"),
            ("script", source.Name),
            ("offsets.storage.topic", "own"),
            ("consumer.override.ssl.keystore.type", "PEM"),
            ("consumer.override.ssl.keystore.location", certificates.Client + ".pem")
        );

        if (clientAuth == "required")
            await worker.AwaitFailureAsync("s", "Set admin.ssl.keystore.* in the worker configuration");
        else
            await worker.AwaitStateAsync("s", "RUNNING");

        Dictionary<string, string> Stores(string own) =>
            new()
            {
                ["ssl.keystore.type"] = "PEM",
                ["ssl.keystore.location"] = own + ".pem",
                ["ssl.truststore.type"] = "PEM",
                ["ssl.truststore.location"] = certificates.Authority,
            };
    }

    private static ConnectorClientSettings Settings(params (string Key, string Value)[] more)
    {
        var properties = new Dictionary<string, string>(Credentials)
        {
            ["bootstrap.servers"] = "kafka:9092",
            ["security.protocol"] = "SASL_SSL",
            ["ssl.truststore.location"] = "trusted",
            ["key.converter"] = "unused",
            ["value.converter"] = "unused",
            ["offset.storage.file.filename"] = "unused",
        };
        foreach (var (key, value) in more)
            properties[key] = value;
        var config = WorkerConfig.Standalone(properties);
        return new ConnectorClientSettings(config, ClientOverridePolicy.Of(config.Values));
    }
}
