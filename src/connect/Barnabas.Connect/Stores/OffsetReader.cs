using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Stores;

/// <summary>A task's view of its connector's committed offsets. Thread-safe.</summary>
/// <param name="connector">The connector's name.</param>
/// <param name="store">The offsets.</param>
/// <param name="stalled">Receives a reason while a read is stalled, and then null.</param>
/// <param name="time">The clock.</param>
/// <param name="stopping">Cancels every read, even if the plugin passes no token.</param>
internal sealed class OffsetReader(string connector, IOffsetStore store, Action<string?> stalled, TimeProvider time, CancellationToken stopping) : IOffsetReader
{
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private readonly OffsetKeys _keys = new();

    public async Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> ReadAsync(
        IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
        CancellationToken cancellationToken
    )
    {
        List<byte[]> keys;
        lock (_gate)
            keys = [.. partitions.Select(partition => _keys.Key(connector, partition))];
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        var read = store.GetAsync(keys, either.Token);
        await ((Task)read.Joined().WaitAsync(StallThreshold, time, CancellationToken.None)).Ended();
        if (!read.IsCompleted)
        {
            stalled("the source offsets to be read: a partition of the offsets topic is offline, or it has an open transaction");
            await read.Ended();
            stalled(null);
        }

        var values = await read;
        lock (_gate)
            return [.. values.Select(_keys.Offset)];
    }

    async Task<IReadOnlyList<IReadOnlyDictionary<string, object?>>> IOffsetReader.ListAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        var stored = await store.GetAllAsync(either.Token);
        lock (_gate)
            return
            [
                .. stored
                    .Where(entry => entry.Value is not null)
                    .Select(entry => _keys.Parse(entry.Key))
                    .Where(key => key?.Connector == connector)
                    .Select(key => key!.Value.Partition),
            ];
    }
}
