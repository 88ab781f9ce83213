using System.Text;
using System.Text.Json;
using Barnabas.Configuration.Security;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Routes;

namespace Barnabas.WebConsole.Tests;

public sealed class ConnectorSecretTests
{
    private const string ConfigPath = "/api/connect/connectors/payroll/config";
    private const string ValidatePath = "/api/connect/connector-plugins/DatabaseSource/config/validate";

    [Theory]
    [InlineData("http://{Host}:8000/list", "entity.names")]
    [InlineData("${file:/run/secrets:url}", "entity.names")]
    [InlineData("http://${offset}/list", "http.initial.offset")]
    public void Changing_a_setting_used_in_a_URL_template_counts_as_a_destination_change(string url, string key)
    {
        var stored = new Dictionary<string, string>
        {
            ["url"] = url,
            [key] = "one",
            ["bearer.token"] = "MARKER-token",
        };
        var edited = new Dictionary<string, string>(stored) { [key] = "two", ["bearer.token"] = SecretText.Mask };

        Assert.True(new ConnectorSecrets(stored, new HashSet<string>()).TryRestore(edited)?.IsDestinationChanged);
    }

    [Theory]
    [InlineData("DatabaseSource", false)]
    [InlineData("DatabaseSource", true)]
    [InlineData("UninstalledPlugin", false)]
    public async Task No_API_response_reveals_a_connector_secret(string plugin, bool rejects)
    {
        await using var console = await SecuredConsole.StartAsync();
        console.Connect.Config["connector.class"] = plugin;
        console.Connect.Rejects = rejects;
        await console.ProduceAsync("connector-payroll", JsonSerializer.Serialize(new { properties = console.Connect.Config }));
        await console.ProduceAsync("status-task-payroll-0", """{"state":"FAILED","trace":"MARKER-named","worker_id":"w:1"}""");
        await console.ProduceAsync("session-key", """{"key":"MARKER-key","algorithm":"HmacSHA256"}""");
        var admin = await console.SignInAsync("admin");
        await console.CreateOffsetIndexAsync(admin);
        var masked = await ConfigAsync(console, admin);
        var requests = console
            .Routes.Where(route => route.Method == "GET" || route.Segments is ["api", "connect", ..])
            .Select(route => (route.Method, Path: SecuredConsole.PathOf(route), Body: BodyOf(route)))
            .Concat(
                (
                    (string[])
                        [
                            "connect/connectors?expand=info&expand=status",
                            "connect/connectors?expand=status",
                            "topics/orders/records/0/1",
                            "topics/orders/records/0/1/value",
                        ]
                ).Select(path => ("GET", "/api/" + path, (object?)null))
            );
        foreach (var (method, path, body) in requests)
        {
            var (status, text) = await console.SendAsync(admin, method, path, body);
            Assert.True(status < 500 && !text.Contains(FakeConnect.Marker, StringComparison.Ordinal), $"{method} {path}: {status} {text}");
            if (plugin == "DatabaseSource" && !rejects)
                Assert.Equal((path, 200), (path, status));
        }
        Assert.Contains("\"records\":[]", (await console.SendAsync(admin, "GET", "/api/topics/orders/records?text=MARKER")).Text, StringComparison.Ordinal);

        object? BodyOf(Route route) =>
            route switch
            {
                { Method: "GET" or "DELETE" } => null,
                { Segments: [.., "connectors"] } => new { name = "copy", config = console.Connect.Config },
                { Segments: [.., "config" or "validate"] } => masked,
                _ => route.Method == "PATCH" ? new { offsets = Array.Empty<int>() } : null,
            };
    }

    [Fact]
    public async Task Validating_and_saving_an_edited_connector_preserve_its_secrets()
    {
        await using var console = await SecuredConsole.StartAsync();
        var admin = await console.SignInAsync("admin");
        var config = await ConfigAsync(console, admin);
        Assert.Equal(("100", FakeConnect.Variable, "[hidden]"), (config["batch.size"], config["connection.user"], config["connection.password"]));
        config["batch.size"] = "200";
        var expected = new Dictionary<string, string>(FakeConnect.Original) { ["batch.size"] = "200" };

        Assert.Equal(200, (await console.SendAsync(admin, "PUT", ValidatePath, config)).Status);
        Assert.Equal(expected, JsonSerializer.Deserialize<Dictionary<string, string>>(console.Connect.Requests.Last().Body.Span));
        Assert.Equal(200, (await console.SendAsync(admin, "PUT", ConfigPath, config)).Status);
        Assert.Equal(expected, console.Connect.Config);

        expected["connection.password"] = "changed";
        Assert.Equal(200, (await console.SendAsync(admin, "PATCH", ConfigPath, new Dictionary<string, string> { ["connection.password"] = "changed" })).Status);
        Assert.Equal(expected, console.Connect.Config);

        expected["database.hostname"] = "other";
        Assert.Equal(200, (await console.SendAsync(admin, "PUT", ConfigPath, expected)).Status);
        Assert.Equal(expected, console.Connect.Config);
    }

    [Fact]
    public async Task The_salts_in_keys_are_hidden_and_survive_an_edit()
    {
        const string Prefix = "column.mask.hash.SHA-256.with.salt.";
        await using var console = await SecuredConsole.StartAsync();
        var admin = await console.SignInAsync("admin");
        (console.Connect.Config[Prefix + "MARKER-a"], console.Connect.Config[Prefix + "MARKER-b"]) = ("hr.staff.name", "hr.staff.phone");
        var expected = new Dictionary<string, string>(console.Connect.Config) { [Prefix + "MARKER-b"] = "hr.staff.email" };
        var config = await ConfigAsync(console, admin);
        Assert.Equal(("hr.staff.name", "hr.staff.phone"), (config[Prefix + "[hidden]"], config[Prefix + "[hidden]2"]));
        config[Prefix + "[hidden]2"] = "hr.staff.email";

        foreach (var path in (string[])[ValidatePath, ConfigPath])
        {
            var (status, text) = await console.SendAsync(admin, "PUT", path, config);
            Assert.Equal((200, false), (status, text.Contains(FakeConnect.Marker, StringComparison.Ordinal)));
        }

        Assert.Equal(expected, console.Connect.Config);
        config[Prefix + "[hidden]3"] = "hr.staff.city";
        Assert.Equal(400, (await console.SendAsync(admin, "PUT", ConfigPath, config)).Status);
    }

    [Fact]
    public async Task A_stored_secret_is_not_moved_or_sent_to_another_destination()
    {
        await using var console = await SecuredConsole.StartAsync();
        var admin = await console.SignInAsync("admin");
        var masked = await ConfigAsync(console, admin);
        (string Key, string Value)[] edits =
        [
            ("batch.size", "[hidden]"),
            ("comment", "[hidden]"),
            ("connection.password", "x[hidden]"),
            ("connection.url", "jdbc:postgresql://other/hr"),
            ("connection.url", masked["connection.url"].Replace("//db", "//other", StringComparison.Ordinal)),
            ("http.proxy.host", "other"),
            ("database.port", "1"),
            ("producer.override.bootstrap.servers", "other:9092"),
            ("connector.class", "HttpSink"),
            ("target", "https://other"),
            ("transforms.hash.type", "InsertField"),
            ("header.separator", "-"),
        ];
        foreach (var (key, value) in edits)
        {
            var edited = new Dictionary<string, string>(masked) { [key] = value };
            Assert.Equal((key, 400), (key, (await console.SendAsync(admin, "PUT", ConfigPath, edited)).Status));
            Assert.Equal((key, 400), (key, (await console.SendAsync(admin, "PUT", ValidatePath, edited)).Status));
            Assert.Equal((key, 400), (key, (await console.SendAsync(admin, "PATCH", ConfigPath, new Dictionary<string, string> { [key] = value })).Status));
        }
        Assert.Equal(400, (await console.SendAsync(admin, "PUT", "/api/connect/connectors/copy/config", masked)).Status);
        Assert.Equal(400, (await console.SendAsync(admin, "POST", "/api/connect/connectors", new { name = "copy", config = masked })).Status);
        Assert.DoesNotContain(console.Connect.Requests, request => Encoding.UTF8.GetString(request.Body.Span).Contains("MARKER", StringComparison.Ordinal));
        Assert.Equal(FakeConnect.Original, console.Connect.Config);
    }

    [Theory]
    [InlineData(
        "connection.url",
        "jdbc:postgresql://db:5432/hr?user=a@b.example&password=p;w d&ssl=true",
        "jdbc:postgresql://db:5432/hr?user=a@b.example&password=[hidden]&ssl=true"
    )]
    [InlineData("connection.url", "jdbc:sqlserver://db:1433;password={a;b};encrypt=true", "jdbc:sqlserver://db:1433;password={[hidden]};encrypt=true")]
    [InlineData("connection.url", "jdbc:sqlserver://db;Pwd=a&b;encrypt=true", "jdbc:sqlserver://db;Pwd=[hidden];encrypt=true")]
    [InlineData("connection.url", "jdbc:oracle:thin:scott/tiger@db:1521:orcl", "jdbc:oracle:thin:scott/[hidden]@db:1521:orcl")]
    [InlineData("connection.uri", "mongodb://app:p@ss/w?rd@a:1,b:2/hr", "mongodb://app:[hidden]@a:1,b:2/hr")]
    [InlineData("connection.uri", "amqp://app@site:two words@mq", "amqp://app@site:[hidden]@mq")]
    [InlineData("urls", "https://a:1234@one,https://token@two", "https://a:[hidden]@one,https://[hidden]@two")]
    [InlineData("url", "https://api.example/v1?key=abc&page=1&sig=def", "https://api.example/v1?key=[hidden]&page=1&sig=[hidden]")]
    [InlineData("url", "https://app:${env:PASSWORD}@api.example", "https://app:${env:PASSWORD}@api.example")]
    [InlineData("url", "https://api.example/w?appid=abc&lat=-3.5&units=metric&id={Id}", "https://api.example/w?appid=[hidden]&lat=-3.5&units=metric&id={Id}")]
    [InlineData("url", "https://c9akciq32xyz7abcd.example/0a1b2c3d4e5f6071/daily-report-2024", "https://c9akciq32xyz7abcd.example/[hidden]/daily-report-2024")]
    [InlineData("url", "https://sk_live_51Habc9defgh:@api.example", "https://[hidden]:@api.example")]
    [InlineData("http.request.parameters", "appid=abc&since=${offset}&id=${env:ID}", "appid=[hidden]&since=${offset}&id=${env:ID}")]
    [InlineData("http.request.body", """{"appid": "0a1b2c3d4e5f6071", "page": 1}""", """{"appid": "[hidden]", "page": 1}""")]
    [InlineData("file", "/data/0a1b2c3d4e5f6071?a=b", "/data/0a1b2c3d4e5f6071?a=b")]
    [InlineData("extra", "Authorization: Bearer abc def", "Authorization: Bearer [hidden]")]
    [InlineData("database.password", "${file:/run/secret:password}", "${file:/run/secret:password}")]
    [InlineData("database.password", "a${b}c", "[hidden]")]
    [InlineData("database.password", "", "")]
    [InlineData("sasl.jaas.config", "Module required password=\"${env:PASSWORD}\" other=\"x\";", "[hidden]${env:PASSWORD}[hidden]")]
    [InlineData("consumer.override.ssl.keystore.key", "-----BEGIN\nabc", "[hidden]")]
    [InlineData("value.converter.basic.auth.user.info", "a:b", "[hidden]")]
    [InlineData("camel.kamelet.accessKey", "abc", "[hidden]")]
    [InlineData("slack.webhook.url", "https://hooks.example/abc", "[hidden]")]
    [InlineData("sasl.oauthbearer.token.endpoint.url", "https://login.example:8443/token", "https://login.example:8443/token")]
    [InlineData("key.converter.schemas.enable", "false", "false")]
    public void MaskValue_hides_credentials_and_keeps_variables(string key, string value, string expected)
    {
        var secrets = new ConnectorSecrets(new Dictionary<string, string> { [key] = value }, new HashSet<string>());
        Assert.Equal(expected, secrets.MaskValue(key, value));
        var edited = new Dictionary<string, string> { [key] = expected };
        Assert.Null(secrets.TryRestore(edited));
        Assert.Equal(value, edited[key]);
    }

    [Fact]
    public void MaskMessage_keeps_the_cause_of_a_failure()
    {
        var secrets = new ConnectorSecrets(new Dictionary<string, string> { ["password"] = "con" }, new HashSet<string>());
        Assert.Equal(
            "No connection to jdbc:x://db?password=[hidden] with '[hidden]': refused",
            secrets.MaskMessage("No connection to jdbc:x://db?password=old with 'con': refused")
        );
    }

    private static async Task<Dictionary<string, string>> ConfigAsync(SecuredConsole console, string cookie) =>
        JsonSerializer.Deserialize<Dictionary<string, string>>((await console.SendAsync(cookie, "GET", ConfigPath)).Text)!;
}
