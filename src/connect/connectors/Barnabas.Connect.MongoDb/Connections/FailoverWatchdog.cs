using System.Net;
using Barnabas.Connect.Threading;
using MongoDB.Driver;
using MongoDB.Driver.Core.Servers;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>
/// Cancels an operation that may be waiting for a frozen server, which the driver does not always interrupt. Unlike a socket timeout, it cancels at most once
/// per server that loses its role, so a slow operation on a healthy server completes. Not thread-safe.
/// </summary>
internal sealed class FailoverWatchdog(MongoConnection connection, TimeProvider time, bool usesReadPreference)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // Leaves time for the driver's own retry and error message.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(6);

    // The request may be on another router, which would complete a cancelled write.
    private static readonly TimeSpan RouterGracePeriod = TimeSpan.FromMinutes(1);

    // Outlives an operation, because a cursor stays on its server after a step-down.
    private readonly HashSet<(EndPoint Address, ServerType Role)> _used = [];

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<CancellationToken, Task> operation, CancellationToken cancellationToken) =>
        RunAsync(
            async token =>
            {
                await operation(token);
                return true;
            },
            cancellationToken
        );

    /// <summary>Runs an operation.</summary>
    /// <exception cref="IOException">The operation was cancelled because a server that it may use is unreachable or has another role.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> operation, CancellationToken cancellationToken)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var startedAt = time.GetTimestamp();
        _used.UnionWith(Serving());
        var running = operation(abort.Token);
        EndPoint? lost = null;
        while (lost is null && !await running.CompletesWithinAsync(CheckInterval, time))
        {
            var serving = Serving();
            _used.UnionWith(serving);
            var elapsed = time.GetElapsedTime(startedAt);
            lost = _used
                .Except(serving)
                .Where(server => elapsed >= (server.Role == ServerType.ShardRouter ? RouterGracePeriod : GracePeriod))
                .Select(server => server.Address)
                .FirstOrDefault();
        }

        if (lost is null)
            return await running;
        _used.Clear();
        await abort.CancelAsync();
        try
        {
            return await running;
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            var address = lost is DnsEndPoint name ? $"{name.Host}:{name.Port}" : lost.ToString();
            throw new IOException($"a request got no response, and {address} is unreachable or no longer has its role", error);
        }
    }

    private List<(EndPoint Address, ServerType Role)> Serving()
    {
        var client = connection.Client;
        var readsSecondaries =
            usesReadPreference && (client.Settings.ReadPreference.ReadPreferenceMode != ReadPreferenceMode.Primary || client.Settings.DirectConnection);
        return
        [
            .. from server in client.Cluster.Description.Servers
            where
                server.Type is ServerType.ReplicaSetPrimary or ServerType.ShardRouter or ServerType.Standalone
                || (readsSecondaries && server.Type == ServerType.ReplicaSetSecondary)
            select (server.EndPoint, server.Type),
        ];
    }
}
