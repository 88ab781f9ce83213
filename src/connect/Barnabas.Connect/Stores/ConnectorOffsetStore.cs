using Barnabas.Connect.Errors;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Stores;

/// <summary>
/// The offsets of a connector with its own offsets topic (KIP-618). That topic is authoritative. The worker's topic supplies the offsets that are missing
/// in it, and receives a copy of each commit, so that the connector can move between the two. Thread-safe.
/// </summary>
/// <param name="acquire">Opens the connector's topic, or shares it if it is open.</param>
/// <param name="fallback">The worker's store.</param>
/// <param name="mirror">Writes to the worker's store.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectorOffsetStore(Func<ConnectorOffsetTopics.Lease> acquire, IOffsetStore fallback, OffsetMirror mirror, TimeProvider time)
    : IOffsetStore
{
    private ConnectorOffsetTopics.Lease? _held;
    private volatile IOffsetStore? _started;
    private volatile bool _isWorkerTopic;

    public string? Loss => _started?.Loss;

    /// <summary>Opens the connector's topic and keeps it open until the store is stopped. Without this, each operation opens it as needed.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var lease = acquire();
        try
        {
            _started = await OpenAsync(lease, cancellationToken);
            lease = Interlocked.Exchange(ref _held, lease);
        }
        finally
        {
            lease?.Dispose();
        }
    }

    public Task<IReadOnlyList<byte[]?>> GetAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken) =>
        UseAsync(
            async own =>
            {
                var values = await own.GetAsync(keys, cancellationToken);
                if (_isWorkerTopic || values.All(value => value is not null))
                    return values;
                return [.. values.Zip(await fallback.GetAsync(keys, cancellationToken), (value, copy) => value ?? copy)];
            },
            cancellationToken
        );

    public Task<IReadOnlyList<KeyValuePair<byte[], byte[]?>>> GetAllAsync(CancellationToken cancellationToken) =>
        UseAsync(
            async own =>
            {
                var all = await own.GetAllAsync(cancellationToken);
                return _isWorkerTopic ? all : [.. all.Concat(await fallback.GetAllAsync(cancellationToken)).DistinctBy(entry => new ByteKey(entry.Key))];
            },
            cancellationToken
        );

    public Task SetAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values, CancellationToken cancellationToken) =>
        UseAsync(
            async own =>
            {
                await ClearFallbackAsync([.. values.Where(entry => entry.Value is null).Select(entry => entry.Key)], cancellationToken);
                await own.SetAsync(values, cancellationToken);
                Mirror([.. values.Where(entry => entry.Value is not null)]);
                return true;
            },
            cancellationToken
        );

    /// <summary>
    /// Removes offsets from the worker's offsets topic. Call it before writing their tombstones to the connector's topic; otherwise reads would fall back to
    /// the copies in the worker's topic.
    /// </summary>
    public Task ClearFallbackAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken) =>
        _isWorkerTopic || keys.Count == 0 ? Task.CompletedTask : mirror.RemoveAsync(keys, cancellationToken).Joined().WaitAsync(cancellationToken);

    /// <summary>Copies committed offsets to the worker's topic in the background.</summary>
    public void Mirror(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values)
    {
        if (!_isWorkerTopic)
            mirror.Add(values);
    }

    /// <summary>Waits for the outstanding copies up to a timeout, and releases the connector's topic.</summary>
    public async Task CloseAsync(TimeSpan timeout)
    {
        Interlocked.Exchange(ref _held, null)?.Dispose();
        await mirror.CloseAsync(timeout, time);
    }

    public Task StopAsync() => CloseAsync(TimeSpan.Zero);

    Task IOffsetStore.VerifyAsync(IReadOnlyList<byte[]> keys, Action<string> waitsFor, CancellationToken cancellationToken) =>
        _started?.VerifyAsync(keys, waitsFor, cancellationToken) ?? Task.CompletedTask;

    // Closing the mirror discards its writes to the worker's topic.
    async Task IOffsetStore.DiscardPendingAsync()
    {
        if (Volatile.Read(ref _held) is { } lease)
            await (await lease.Topic).Store.DiscardPendingAsync();
    }

    private async Task<IOffsetStore> OpenAsync(ConnectorOffsetTopics.Lease lease, CancellationToken cancellationToken)
    {
        var topic = await lease.Topic.Joined().WaitAsync(cancellationToken);
        _isWorkerTopic = topic.IsWorkerTopic;
        return topic.Store;
    }

    private async Task<T> UseAsync<T>(Func<IOffsetStore, Task<T>> operation, CancellationToken cancellationToken)
    {
        using var lease = Volatile.Read(ref _held)?.TryShare() ?? acquire();
        try
        {
            return await operation(await OpenAsync(lease, cancellationToken));
        }
        catch (ConnectException)
        {
            // The topic's reader may have ended permanently, and a restarted task must not get it again.
            lease.Invalidate();
            throw;
        }
    }
}
