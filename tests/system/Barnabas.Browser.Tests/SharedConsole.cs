using System.Net.Http.Json;

namespace Barnabas.Browser.Tests;

/// <summary>A node with Connect and a schema registry for the tests of one class. Each test uses its own topics, groups and connectors.</summary>
public sealed class SharedConsole : IAsyncLifetime
{
    private readonly HttpClient _http = new();

    internal StartedNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Node = await StartedNode.StartAsync(
            "--connect",
            "--connect-listener",
            "CONNECT",
            "--schema-registry",
            "--schema-registry-listener",
            "http://localhost:0",
            "--console-cluster-name",
            "production-europe-west-plant-17"
        );
        _http.BaseAddress = new(Node.Address.TrimEnd('/') + "/api/");
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Node.DisposeAsync();
    }

    /// <summary>Calls the console's API, and returns the body of a successful response.</summary>
    internal async Task<string> SendAsync(string method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(new(method), path) { Content = body is null ? null : JsonContent.Create(body) };
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }

    /// <summary>Creates a topic with records in its first partition.</summary>
    internal async Task CreateTopicAsync(string name, int partitions = 1, params (string? Key, string Value)[] records)
    {
        await SendAsync("POST", "topics", new { name, partitions });
        foreach (var (key, value) in records)
            await SendAsync(
                "POST",
                $"topics/{name}/records",
                new
                {
                    partition = 0,
                    key,
                    value,
                }
            );
    }

    internal async Task<string> RunAsync(string tool, params string[] arguments) =>
        (await Command.RunAsync(Distribution.Barnabas.Tool(tool), ["--bootstrap-server", Node.Bootstrap, .. arguments])).EnsureSuccess().Output;

    internal async Task<BrowserSession> OpenAsync(string path, int width = 1400, string language = "en-US")
    {
        var visit = await BrowserSession.StartAsync(Node.Address, width, language);
        await visit.Page.GotoAsync(path);
        await visit.Page.Locator("#app h1").WaitForAsync();
        return visit;
    }
}
