using System.Net.Http.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client;
using Barnabas.Transport.Sockets;

namespace Barnabas.WebConsole.Tests;

/// <summary>A console for a cluster that the test owns.</summary>
internal sealed class StandaloneConsole(ConsoleServer server, string pages) : IAsyncDisposable
{
    public HttpClient Http { get; } = new() { BaseAddress = new Uri($"http://localhost:{server.EndPoint.Port}") };

    public static async Task<StandaloneConsole> StartAsync(string bootstrapServers, ConsoleAddress address)
    {
        var pages = Directory.CreateTempSubdirectory("barnabas-console-").FullName;
        await File.WriteAllTextAsync(Path.Combine(pages, "index.html"), """<base href="/" /><!-- first view -->""");
        await File.WriteAllTextAsync(Path.Combine(pages, "console.css"), "styles");
        var options = new ConsoleOptions
        {
            Pages = pages,
            Properties = new Dictionary<string, string> { ["bootstrap.servers"] = bootstrapServers },
            Address = address,
        };
        var listener = await new SocketTransport().ListenAsync("localhost", 0);
        return new(await ConsoleServer.StartAsync("localhost", listener, options, ClientEnvironment.ForProgram()), pages);
    }

    /// <summary>Polls an API route until it returns a matching response.</summary>
    public async Task<T> WaitForAsync<T>(string path, JsonTypeInfo<T> type, Func<T, bool> condition)
    {
        var (text, data) = ("", default(T)!);
        await Wait.UntilAsync(
            $"/api/{path} returns the expected response",
            async () =>
            {
                using var response = await Http.GetAsync("/api/" + path);
                text = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode && condition(data = (await response.Content.ReadFromJsonAsync(type))!);
            },
            () => $"The last response was {text}"
        );
        return data;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await server.DisposeAsync();
        Directory.Delete(pages, recursive: true);
    }
}
