using Barnabas.Tests.Support;

namespace Barnabas.Bench.Systems;

/// <summary>An empty schema registry with its own topic. Disposing kills it.</summary>
internal sealed class RegistryProcess(ProcessGroup process, ScratchDirectory scratch, string url) : IAsyncDisposable
{
    public string Url => url;

    public static async Task<RegistryProcess> StartAsync(SystemUnderTest system, string bootstrap, string workFolder, CancellationToken cancellationToken)
    {
        var (scratch, port) = (new ScratchDirectory(workFolder, "registry"), FreePorts.Next());
        var (file, url) = (scratch.PathOf("registry.properties"), $"http://127.0.0.1:{port}");
        string[] properties = [$"listeners={url}", $"kafkastore.bootstrap.servers={bootstrap}", $"kafkastore.topic=schemas-{port}"];
        await File.WriteAllLinesAsync(file, properties, cancellationToken);
        var process = ProcessGroup.Start(scratch.PathOf("out"), [system.Tool("schema-registry-start"), file], scratch.PathOf("logs"));
        var registry = new RegistryProcess(process, scratch, url);
        try
        {
            await process.AwaitAsync("the registry to respond", () => registry.RespondsAsync(cancellationToken), TimeSpan.FromMinutes(1), cancellationToken);
            return registry;
        }
        catch
        {
            await registry.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await process.DisposeAsync();
        scratch.Dispose();
    }

    private async Task<bool> RespondsAsync(CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var response = await http.GetAsync(url + "/subjects", cancellationToken);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
