using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Bench.Load;

/// <summary>Sends protocol requests to one local node, without cluster metadata or retries.</summary>
internal sealed class NodeClient(int port, CancellationToken cancellationToken) : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    private readonly AddressClient _client = new(new AdminClientOptions { BootstrapServers = [$"localhost:{port}"] }, ClientEnvironment.ForProgram());

    /// <exception cref="BenchException">The error code is not <see cref="ErrorCode.None"/>.</exception>
    public static void Check(ErrorCode error, string action)
    {
        if (error != ErrorCode.None)
            throw new BenchException($"failed to {action}: {error}");
    }

    /// <summary>Sends a request with a fixed version, so that both products do the same work.</summary>
    public async Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, new()
    {
        var connection = await _client.ConnectAsync("localhost", port, ConnectionRole.Regular, cancellationToken);
        return await connection.SendAsync(request, version, cancellationToken, RequestTimeout);
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();
}
