namespace Barnabas.Browser.Tests;

/// <summary>A single-node cluster with a web console.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private readonly DataFolder _folder;
    private readonly ServerProcess _server;
    private readonly PrintingProcess _console;

    private Cluster(DataFolder folder, ServerProcess server, PrintingProcess console) =>
        (_folder, _server, _console, Address) = (folder, server, console, console.Lines[^1].Split(' ')[1]);

    /// <summary>The console's address.</summary>
    public string Address { get; }

    public string Bootstrap => _server.Bootstrap;

    public string Folder => _folder.Path;

    /// <summary>Starts the node and the console.</summary>
    /// <param name="isApacheKafka">Whether to run Apache Kafka instead of Barnabas.</param>
    /// <param name="settings">Lines of the node's configuration.</param>
    /// <param name="options">Options of the console.</param>
    public static async Task<Cluster> StartAsync(bool isApacheKafka = false, string[]? settings = null, params string[] options)
    {
        var distribution = isApacheKafka ? Distribution.ApacheKafka() : Distribution.Barnabas;
        var folder = new DataFolder(settings ?? []);
        var server = await ServerProcess.StartAsync(distribution, folder);
        return new Cluster(folder, server, await ConsoleAsync(server.Bootstrap, options));
    }

    public static async Task<PrintingProcess> ConsoleAsync(string bootstrap, params string[] options)
    {
        string[] arguments =
        [
            Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas"),
            "console",
            "--port",
            "0",
            "--bootstrap-server",
            bootstrap,
            .. options,
        ];
        var console = new PrintingProcess("sh", ["-c", "exec \"$0\" \"$@\" 2>&1", .. arguments]);
        await console.WaitForAsync(line => line.StartsWith("Console: ", StringComparison.Ordinal));
        return console;
    }

    /// <summary>Runs a Barnabas command-line tool against this cluster.</summary>
    public async Task<string> RunAsync(string tool, string? input = null, params string[] arguments) =>
        (await Command.RunAsync(Distribution.Barnabas.Tool(tool), ["--bootstrap-server", Bootstrap, .. arguments], input)).EnsureSuccess().Output;

    public async ValueTask DisposeAsync()
    {
        _console.Dispose();
        await _server.DisposeAsync();
        _folder.Dispose();
    }
}
