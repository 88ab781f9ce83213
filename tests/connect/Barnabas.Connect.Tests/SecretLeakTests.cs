using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.File;
using Barnabas.Connect.Http;
using Barnabas.Connect.Jdbc;
using Barnabas.Connect.Mqtt;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Tests;

/// <summary>Plants a marker in the settings of the worker and of all built-in connectors, and searches responses, internal topics and logs for it.</summary>
public sealed class SecretLeakTests : IDisposable
{
    private const string Marker = "Marker7f3a9c";
    private const string Jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" password=\"" + Marker + "\";";

    private static readonly ConnectorPlugin[] Plugins = [.. FilePlugins.All, .. JdbcPlugins.All, .. HttpPlugins.All, .. MqttPlugins.All];

    private readonly SecretsFile _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Fact]
    public async Task Validation_shows_the_variable_of_every_setting_and_never_its_value()
    {
        await using var worker = await TestWorker.StartAsync(isDistributed: false, _secrets.Provider);
        var overrides = ClientOverridePolicy.Clients.SelectMany(client => client.Definition.Keys.Select(key => client.Prefix + key.Name)).ToList();
        foreach (var secret in (string[])[Marker, $"({Marker},x", $"ftp://u:{Marker}@host/{Marker}?token={Marker}"])
        {
            var variable = _secrets.Set("any", secret);
            foreach (var plugin in Plugins)
            {
                var common = plugin.IsSource ? ConnectorKeys.Source : ConnectorKeys.Sink;
                var names = plugin.Create().Config.Keys.Concat(common.Keys).Select(key => key.Name).Concat(overrides).Distinct();
                var config = names.ToDictionary(
                    name => name,
                    name =>
                        name switch
                        {
                            "name" => "c",
                            "connector.class" => plugin.ClassName,
                            _ => variable,
                        }
                );

                var (validated, result) = await worker.SendAsync(HttpMethod.Put, $"/connector-plugins/{plugin.ClassName}/config/validate", Json(config));
                var (created, error) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", Json(config));

                Assert.Equal((HttpStatusCode.OK, HttpStatusCode.BadRequest), (validated, created));
                var maxTasks = result!["configs"]!.AsArray().Single(key => (string?)key!["value"]!["name"] == "tasks.max")!;
                Assert.Equal(variable, (string?)maxTasks["value"]!["value"]);
                AssertClean($"{result} {error}");
            }
        }

        var withoutClass = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", Json(new() { ["a"] = _secrets.Set("any", Marker), ["b"] = Marker }));
        var unknownClass = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", Json(new() { ["connector.class"] = _secrets.Set("any", Marker) }));
        AssertClean($"{withoutClass.Body} {unknownClass.Body} {worker.Log}");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Failing_connectors_do_not_reveal_their_secrets(bool isDistributed, bool usesVariables)
    {
        // The server quotes the request, as APIs do in their error responses.
        await using var server = await HttpPeer.StartAsync(request => new HttpPeer.Response(400, $"rejected {Marker} {request.Path}"));
        var secret = usesVariables ? _secrets.Set("password", Marker) : Marker;
        var properties = _secrets.Provider;
        foreach (var (prefix, definition) in WorkerConfig.Clients)
        {
            foreach (var key in definition.Keys.Where(key => key.Type == ConfigType.Password))
            {
                properties[prefix + key.Name] = key.Name == "sasl.jaas.config" ? Jaas : secret;

                // The worker parses its own PEM settings at startup.
                if (!key.Name.StartsWith("ssl.", StringComparison.Ordinal) || key.Name.EndsWith("password", StringComparison.Ordinal))
                    properties[key.Name] = properties[prefix + key.Name];
            }
        }

        await using var worker = await TestWorker.StartAsync(isDistributed, properties);
        await worker.WriteAsync("in", "text");
        foreach (var (index, plugin) in Plugins.Index())
            await worker.CreateAsync($"c{index}", [.. FailingConfig(plugin, new Uri(server.Url).Authority, secret).Select(pair => (pair.Key, pair.Value))]);

        var shown = new List<object?>();
        foreach (var name in Plugins.Select((_, index) => $"c{index}"))
        {
            var status = "";
            await TestWorker.AwaitAsync(
                () => $"{name} reports its failure: {status}",
                async () =>
                {
                    status = $"{(await worker.GetAsync($"/connectors/{name}/status")).Body}";
                    return status.Contains("\"trace\"", StringComparison.Ordinal) || status.Contains("\"waits_for\"", StringComparison.Ordinal);
                }
            );
            foreach (var path in usesVariables ? ["", "/config", "/tasks", "/status", "/tasks/0/status", "/topics"] : (string[])["/status"])
                shown.Add((await worker.GetAsync($"/connectors/{name}{path}")).Body);
        }

        if (usesVariables)
            shown.Add((await worker.GetAsync("/connectors?expand=info&expand=status")).Body);
        if (isDistributed)
            shown.AddRange([await worker.DumpAsync("connect-statuss"), await worker.DumpAsync("connect-offsets")]);
        if (isDistributed && usesVariables)
            shown.Add(await worker.DumpAsync("connect-configs"));
        Assert.Contains("rejected", worker.Log, StringComparison.Ordinal);
        AssertClean($"{string.Join('\n', shown)} {worker.Log}");
    }

    [Fact]
    public async Task Truncated_error_response_does_not_reveal_the_beginning_of_a_token()
    {
        await using var server = await HttpPeer.StartAsync(request => new HttpPeer.Response(400, $"rejected {request.Headers["Authorization"]}"));
        await using var worker = await TestWorker.StartAsync(isDistributed: false, _secrets.Provider);
        var variable = _secrets.Set("token", Marker + new string('x', 800));

        await worker.CreateAsync(
            "c",
            ("connector.class", "HttpSourceConnector"),
            ("url", server.Url),
            ("topic.name.pattern", "out"),
            ("max.retries", "0"),
            ("auth.type", "BEARER"),
            ("bearer.token", variable)
        );

        var status = "";
        await TestWorker.AwaitAsync(
            () => $"the task reports the response: {status}",
            async () => (status = $"{(await worker.GetAsync("/connectors/c/status")).Body}").Contains("rejected", StringComparison.Ordinal)
        );
        Assert.Contains($"rejected Bearer {variable}...", status, StringComparison.Ordinal);
        AssertClean($"{status} {worker.Log}");
    }

    [Fact]
    public async Task Dead_letter_headers_do_not_reveal_secrets()
    {
        using var script = new Script { Put = (records, context) => Task.WhenAll(records.Select(record => Report(context, record))) };
        await using var worker = await TestWorker.StartAsync(isDistributed: false, _secrets.Provider);
        await worker.WriteAsync("in", "text");
        var variable = _secrets.Set("key", Marker);

        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "in"),
            ("account", variable),
            ("errors.tolerance", "all"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            ("errors.log.enable", "true"),
            ("errors.deadletterqueue.topic.name", "dead"),
            ("errors.deadletterqueue.context.headers.enable", "true")
        );
        await worker.AwaitStateAsync("c", "RUNNING");

        var headers = Assert.Single(await worker.ReadRecordsAsync("dead", 1)).Headers;
        Assert.Equal($"account {variable} is locked", headers["__connect.errors.exception.message"]);
        AssertClean($"{string.Join('\n', headers)} {worker.Log}");

        static Task Report(Sdk.SinkTaskContext context, Records.SinkRecord record) =>
            context.Errants!.ReportAsync(record, new InvalidOperationException($"account {Marker} is locked"));
    }

    [Fact]
    public void Invalid_worker_settings_are_reported_without_the_value_of_their_variable()
    {
        var valid = new Dictionary<string, string>(_secrets.Provider)
        {
            ["bootstrap.servers"] = "localhost:1",
            ["key.converter"] = "unused",
            ["value.converter"] = "unused",
            ["offset.storage.file.filename"] = "unused",
        };
        var variable = _secrets.Set("any", Marker);
        var numbers = WorkerConfig.Clients.SelectMany(client =>
            client.Definition.Keys.Where(key => key.Type == ConfigType.Int).Select(key => client.Prefix + key.Name)
        );

        foreach (var name in numbers.Append("offset.flush.interval.ms"))
        {
            var error = Assert.Throws<ConfigException>(() => WorkerConfig.Standalone(new Dictionary<string, string>(valid) { [name] = variable }));
            Assert.StartsWith($"Invalid value {variable} for configuration {name}", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("jdbc:mysql://db/shop?sslMode=wrong&password=" + Marker)]
    [InlineData("jdbc:sqlserver://db;user=u;password={" + Marker + "}")]
    [InlineData("jdbc:oracle:thin:u/" + Marker + "@db:1521/shop")]
    [InlineData("jdbc:postgresql://u:" + Marker + "@db/shop")]
    [InlineData("jdbc:postgresql://u:" + Marker + "/x@db/shop")]
    [InlineData("jdbc:postgresql://db:5432;password=" + Marker)]
    [InlineData("jdbc:postgresql://db/shop&password=" + Marker)]
    [InlineData("postgresql://u:" + Marker + "@db/shop")]
    [InlineData("postgresql://u:" + Marker + "@db/shop?sslmode=require")]
    [InlineData("Host=db;Password=a;" + Marker + "=b")]
    public void Invalid_JDBC_URL_is_reported_without_its_password(string url)
    {
        var values = ConnectionKeys.Define().Parse(new Dictionary<string, string> { ["connection.url"] = url });

        AssertClean(Assert.Throws<ConfigException>(() => Jdbc.Dialects.DialectCatalog.Create(values)).ToString());
    }

    // Every password setting has the secret, and so has the address, which leads to a failure.
    private Dictionary<string, string> FailingConfig(ConnectorPlugin plugin, string server, string secret)
    {
        var definition = plugin.Create().Config;
        var addresses = new Dictionary<string, string>
        {
            ["url"] = $"http://u:{secret}@{server}/{secret}?token={secret}",
            ["http.api.url"] = $"http://u:{secret}@{server}/{secret}?token={secret}",
            ["connection.url"] = $"jdbc:sqlite:{_secrets.Directory}/missing/{secret}?password={secret}",
            ["mqtt.server.uri"] = $"ws://u:{secret}@{server}/mqtt?token={secret}",
            ["file"] = $"{_secrets.Directory}/missing/{secret}",
        };
        var config = addresses.Where(pair => definition.Find(pair.Key) is not null).ToDictionary();
        foreach (var key in definition.Keys.Where(key => key.IsRequired))
            config.TryAdd(key.Name, key.Name == "mode" ? "bulk" : "out");
        foreach (var key in definition.Keys.Where(key => key.Type == ConfigType.Password))
            config[key.Name] = key.Name.EndsWith("headers", StringComparison.Ordinal) ? $"X-Key: {secret}" : secret;
        foreach (var (prefix, client) in ClientOverridePolicy.Clients)
        foreach (var key in client.Keys.Where(key => key.Type == ConfigType.Password))
            config[prefix + key.Name] = secret;
        if (!plugin.IsSource)
            config["topics"] = "in";
        config["connector.class"] = plugin.ClassName;
        config["value.converter"] = "org.apache.kafka.connect.storage.StringConverter";
        config["connection.attempts"] = "1";
        config["max.retries"] = "0";
        return config;
    }

    private static string Json(Dictionary<string, string> config) =>
        new JsonObject(config.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))).ToJsonString();

    private static void AssertClean(string text) =>
        Assert.Empty(text.Split('\n').Where(line => line.Contains(Marker, StringComparison.OrdinalIgnoreCase)).Take(3));
}
