using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Testing;

namespace Barnabas.Registry.Tests;

/// <summary>A registry instance and an HTTP client for it.</summary>
internal sealed class RegistryApi(TestSchemaRegistry registry) : IAsyncDisposable
{
    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(registry.Url) };

    public static async Task<RegistryApi> StartAsync() => new(await TestSchemaRegistry.StartAsync());

    public static async Task<RegistryApi> StartAsync(TestBroker broker, params string[] settings) =>
        new(await TestSchemaRegistry.StartAsync(broker, Properties(settings)));

    public static Dictionary<string, string> Properties(params string[] settings) =>
        settings.Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>An Avro record with int fields. A name that ends with a question mark has a default.</summary>
    public static string AvroRecord(params string[] fields) => $$"""{"type":"record","name":"R","fields":[{{string.Join(',', fields.Select(Field))}}]}""";

    /// <summary>Sends "METHOD PATH". Returns the body, or only the error code if the request failed.</summary>
    public async Task<string> CallAsync(string line, object? body = null)
    {
        var (status, text) = await SendAsync(line, body);
        if (status < 300)
            return text;
        var code = JsonNode.Parse(text)!["error_code"]!.ToString();
        Assert.StartsWith($"{status}", code);
        return code;
    }

    public async Task<JsonNode> JsonAsync(string line, object? body = null)
    {
        var (status, text) = await SendAsync(line, body);
        Assert.True(status == 200, text);
        return JsonNode.Parse(text)!;
    }

    public async Task<int> RegisterAsync(string subject, object schema) =>
        (int)(await JsonAsync($"POST /subjects/{subject}/versions", schema is string ? new { schema } : schema))["id"]!;

    public async Task<(int Status, string Text)> SendAsync(string line, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1]);
        if (body is not null)
            request.Content = new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        using var response = await Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Runs lines of the form "METHOD PATH [BODY] => RESULT".</summary>
    public async Task ExpectAsync(string script)
    {
        foreach (var line in script.Split('\n'))
        {
            var request = line.Split(" => ")[0];
            var actual = await CallAsync(request, request.Split(' ', 3).ElementAtOrDefault(2));
            Assert.True(line == $"{request} => {actual}", $"Expected {line}, but got {actual}");
        }
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return registry.DisposeAsync();
    }

    private static string Field(string name) => $$"""{"name":"{{name.TrimEnd('?')}}","type":"int"{{(name.EndsWith('?') ? ",\"default\":0" : "")}}}""";
}
