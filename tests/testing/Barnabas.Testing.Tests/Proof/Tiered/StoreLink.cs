using Barnabas.Testing.Worlds;
using Barnabas.Tiering.Stores;

namespace Barnabas.Testing.Tests.Proof.Tiered;

/// <summary>The link from all brokers to a store. Transfers share its bandwidth in order of arrival.</summary>
/// <param name="world">The clock.</param>
/// <param name="store">The store.</param>
/// <param name="bytesPerSecond">The bandwidth, or null for no limit.</param>
/// <param name="deleting">Called with the key of each deletion.</param>
internal sealed class StoreLink(World world, IRemoteStore store, int? bytesPerSecond, Action<string> deleting) : IRemoteStore
{
    private long _freeAt;

    public int ReadAheadBytes => store.ReadAheadBytes;

    public string NameOf(string key) => store.NameOf(key);

    public async Task WriteAsync(string key, Stream content, CancellationToken cancellation)
    {
        await TransferAsync(content.Length, cancellation);
        await store.WriteAsync(key, content, cancellation);
    }

    public async Task<int?> ReadAsync(string key, long position, IReadOnlyList<Memory<byte>> buffers, CancellationToken cancellation)
    {
        var count = await store.ReadAsync(key, position, buffers, cancellation);
        await TransferAsync(count ?? 0, cancellation);
        return count;
    }

    public Task<long?> SizeAsync(string key, CancellationToken cancellation) => store.SizeAsync(key, cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation)
    {
        deleting(key);
        return store.DeleteAsync(key, cancellation);
    }

    public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellation) => store.ListAsync(prefix, cancellation);

    // The link outlives the nodes.
    public void Dispose() { }

    private async Task TransferAsync(long bytes, CancellationToken cancellation)
    {
        if (bytesPerSecond is not { } rate)
            return;
        _freeAt = Math.Max(_freeAt, world.Now) + (bytes * TimeSpan.TicksPerSecond / rate);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.After(TimeSpan.FromTicks(_freeAt - world.Now), () => done.TrySetResult());
        await using (cancellation.Register(() => done.TrySetCanceled(cancellation)))
            await done.Task;
    }
}
