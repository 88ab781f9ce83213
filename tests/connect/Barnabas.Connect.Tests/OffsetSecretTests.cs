using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Secrets in source offsets: rotation, the offsets API, and the conversion of idle partitions.</summary>
public sealed class OffsetSecretTests : IDisposable
{
    private const string Old = "first-secret-1";
    private const string New = "second-secret-2";

    private readonly SecretsFile _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stored_next_page_URL_uses_the_rotated_secret_and_round_trips_through_the_offsets_API(bool isExactlyOnce)
    {
        var lastPage = 1;
        await using var api = await HttpPeer.StartAsync(request =>
        {
            var parts = request.Path.Split("&p=");
            var page = parts.Length == 1 ? 1 : int.Parse(parts[1], CultureInfo.InvariantCulture);
            return new(200, page > lastPage ? """{"items":[]}""" : $$"""{"items":["{{page}}"],"next":"{{parts[0]}}&p={{page + 1}}"}""");
        });
        await using var worker = await StartAsync(isExactlyOnce);
        var variable = _secrets.Set("key", Old);

        // The literal is stored as earlier releases stored the variable.
        await ConfigureAsync(Old);
        await AwaitStoredAsync(worker, isExactlyOnce, stored => stored.Contains(Old, StringComparison.Ordinal));
        await ConfigureAsync(variable);
        await AwaitStoredAsync(worker, isExactlyOnce, stored => !stored.Contains(Old, StringComparison.Ordinal));

        await worker.SendAsync(HttpMethod.Put, "/connectors/c/stop");
        await worker.AwaitStateAsync("c", "STOPPED");
        var offsets = (await worker.GetAsync("/connectors/c/offsets")).Body!;
        Assert.Equal($"[template]{api.Url}?api_key=${{url#api_key}}&p=2", (string?)offsets["offsets"]![0]!["offset"]!["offset"]);
        Assert.Equal(HttpStatusCode.OK, (await worker.SendAsync(HttpMethod.Patch, "/connectors/c/offsets", offsets.ToJsonString())).Status);
        Assert.Equal($"{offsets}", $"{(await worker.GetAsync("/connectors/c/offsets")).Body}");

        _secrets.Set("key", New);
        await worker.SendAsync(HttpMethod.Put, "/connectors/c/resume");
        await TestWorker.AwaitAsync("the new key is sent", () => Task.FromResult(api.Requests.Any(request => request.Path == $"/?api_key={New}&p=2")));
        lastPage = 2;
        Assert.Equal(["1", "2"], await worker.ReadAsync("out", 2));

        await ConfigureAsync(New);
        await AwaitStoredAsync(worker, isExactlyOnce, stored => stored.Contains($"api_key={New}&p=3", StringComparison.Ordinal));

        Task ConfigureAsync(string key) =>
            PutAsync(
                worker,
                new JsonObject
                {
                    ["connector.class"] = "HttpSourceConnector",
                    ["url"] = $"{api.Url}?api_key={key}",
                    ["topic.name.pattern"] = "out",
                    ["http.offset.mode"] = "CURSOR_PAGINATION",
                    ["http.next.page.json.pointer"] = "/next",
                    ["http.response.data.json.pointer"] = "/items",
                    ["request.interval.ms"] = "100",
                }
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_offset_key_of_an_idle_source_is_migrated_when_a_setting_switches_between_literal_and_variable(bool isExactlyOnce)
    {
        await using var worker = await StartAsync(isExactlyOnce);
        var file = Path.Combine(worker.Folder, Old);
        await System.IO.File.WriteAllTextAsync(file, "1\n", TestContext.Current.CancellationToken);

        foreach (var setting in (string[])[file, _secrets.Set("path", file), file])
        {
            await PutAsync(
                worker,
                new JsonObject
                {
                    ["connector.class"] = "FileStreamSource",
                    ["file"] = setting,
                    ["topic"] = "out",
                }
            );
            await AwaitStoredAsync(worker, isExactlyOnce, stored =>
                stored.Contains(Old, StringComparison.Ordinal) == (setting == file)
                && stored.Contains("[hidden:", StringComparison.Ordinal) != (setting == file)
            );
        }

        await System.IO.File.AppendAllTextAsync(file, "2\n", TestContext.Current.CancellationToken);
        Assert.Equal(["1", "2"], await worker.ReadAsync("out", 2));
    }

    [Theory]
    [InlineData("shop", "/shop?api_key=shop&after=shop", "/shop?api_key=new&after=shop")]
    [InlineData("12345678", "12345678", "12345678")]
    [InlineData("a+b/c$d=1", "/?api_key=a%2Bb%2Fc%24d%3D1", "/?api_key=new")]
    [InlineData("a+b/c$d=1", "/$a+b/c$d=1$", "/$new$")]
    [InlineData(Old, "${url#api_key}", "${url#api_key}")]
    [InlineData(Old, "[template]${url#api_key}$$", "[template]${url#api_key}$$")]
    [InlineData(Old, "/?x=${url#api_key}&api_key=" + Old, "/?x=${url#api_key}&api_key=new")]
    public void Secret_rotation_changes_only_the_credential_in_a_stored_offset(string key, string offset, string expected)
    {
        var before = SecretsOf("http://host/?api_key=" + _secrets.Set("key", key));
        var stored = before.Encode(offset);

        Assert.Equal(offset, before.Decode(before.Display(stored)));
        Assert.Equal(expected.Replace("new", New, StringComparison.Ordinal), SecretsOf("http://host/?api_key=" + _secrets.Set("renamed", New)).Decode(stored));
    }

    [Fact]
    public void Variable_in_any_query_parameter_is_stored_as_a_reference()
    {
        var stored = SecretsOf($"http://host/?appid={_secrets.Set("key", Old)}&units=metric").Encode($"http://host/?appid={Old}&units=metric&p=2");

        Assert.Equal("[template]http://host/?appid=${url#appid}&units=metric&p=2", stored);
        Assert.Equal($"http://host/?appid={New}&units=metric&p=2", SecretsOf($"http://host/?appid={_secrets.Set("key", New)}").Decode(stored));
        Assert.Equal($"http://host/?appid={New}&units=metric&p=2", SecretsOf($"http://host/?appid={New}").Decode(stored));
    }

    [Fact]
    public void Reference_to_a_removed_credential_is_shown_but_not_resolved()
    {
        var stored = SecretsOf(_secrets.Set("url", $"http://host/?api_key={Old}")).Encode($"http://host/?p=2&api_key={Old}");
        var after = SecretsOf("http://host/");

        Assert.Equal("[template]http://host/?p=2&api_key=${url#api_key}", after.Display(stored));
        Assert.Contains("${url#api_key}", Assert.Throws<ConnectException>(() => after.Decode(stored)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_value_of_a_non_credential_variable_is_stored_unchanged_in_an_offset_but_hidden_when_displayed()
    {
        var secrets = SecretsOf($"http://host/{_secrets.Set("path", Old)}");
        var offset = $"http://host/{Old}?p=2";

        Assert.Equal(offset, secrets.Encode(offset));
        Assert.DoesNotContain(Old, secrets.Display(offset), StringComparison.Ordinal);
        Assert.Equal(offset, secrets.Decode(secrets.Display(offset)));
    }

    private static async Task PutAsync(TestWorker worker, JsonObject config)
    {
        config["value.converter"] = "org.apache.kafka.connect.storage.StringConverter";
        var (status, body) = await worker.SendAsync(HttpMethod.Put, "/connectors/c/config", config.ToJsonString());
        Assert.True(status is HttpStatusCode.OK or HttpStatusCode.Created, $"{body}");
    }

    private static Task AwaitStoredAsync(TestWorker worker, bool isDistributed, Func<string, bool> condition)
    {
        var file = Path.Combine(worker.Folder, "offsets");
        var stored = "";
        return TestWorker.AwaitAsync(
            () => $"the offsets are in the expected form: {stored}",
            async () =>
                condition(
                    stored =
                        isDistributed ? await worker.DumpAsync("connect-offsets", isCompacted: true)
                        : System.IO.File.Exists(file) ? await System.IO.File.ReadAllTextAsync(file, TestContext.Current.CancellationToken)
                        : ""
                )
        );
    }

    private Task<TestWorker> StartAsync(bool isExactlyOnce) =>
        TestWorker.StartAsync(isDistributed: isExactlyOnce, new Dictionary<string, string>(_secrets.Provider) { ["exactly.once.source.support"] = "enabled" });

    private OffsetSecrets SecretsOf(string url) =>
        new ConnectorSecrets(new Dictionary<string, string> { ["url"] = url }, ConfigVariables.Of(_secrets.Provider), null).CreateOffsetSecrets();
}
