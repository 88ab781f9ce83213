using System.Runtime.CompilerServices;
using Barnabas.Cli.Tests.Support;
using Barnabas.Tests.Support.Processes;

[assembly: AssemblyFixture(typeof(MinioFixture))]

namespace Barnabas.Cli.Tests.Support;

/// <summary>One MinIO for the assembly, started on first use.</summary>
public sealed class MinioFixture : IAsyncDisposable
{
    private readonly Lazy<Task<MinioServer>> _started;
    private MinioServer? _server;

    public MinioFixture() =>
        _started = new(async () =>
        {
            _server = new();
            await _server.StartAsync();
            return _server;
        });

    public Task<MinioServer> GetAsync() => _started.Value;

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;

    [ModuleInitializer]
    internal static void IsolateAwsSdk() => MinioServer.IsolateAwsSdk();
}
