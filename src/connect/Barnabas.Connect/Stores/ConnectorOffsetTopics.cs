using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Stores;

/// <summary>A connector's offsets topic with its running clients.</summary>
/// <param name="Store">The topic's offsets.</param>
/// <param name="IsWorkerTopic">Whether it is the worker's own offsets topic, reached through another address.</param>
internal sealed record OpenOffsetTopic(IOffsetStore Store, bool IsWorkerTopic);

/// <summary>
/// The connector-specific offsets topics of a worker. Callers lease a topic and share its Kafka clients, which are closed when the last lease is disposed.
/// Thread-safe.
/// </summary>
internal sealed class ConnectorOffsetTopics(TimeProvider time, ILogger logger) : IAsyncDisposable
{
    // Covers a task restart, and the steps of one REST request.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _shared = [];
    private readonly List<Entry> _unclosed = [];

    /// <summary>
    /// Returns a lease on a topic. Reuses the topic's clients if they are already open with the same identity; otherwise starts opening new clients.
    /// </summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="identity">Equal for users that can share the clients.</param>
    /// <param name="open">Opens the topic, and releases its clients if that fails.</param>
    public Lease Acquire(string name, string identity, Func<CancellationToken, Task<OpenOffsetTopic>> open)
    {
        lock (_gate)
        {
            if (!_shared.TryGetValue(identity, out var entry) || entry.IsUnusable)
            {
                var opening = new CancellationTokenSource();
                _unclosed.Add(_shared[identity] = entry = new Entry(name, identity, open(opening.Token), opening));
            }

            return new Lease(this, entry);
        }
    }

    public async ValueTask DisposeAsync()
    {
        List<Task> closing;
        lock (_gate)
            closing = [.. _unclosed.ToList().Select(Close)];
        foreach (var task in closing)
            await task;
    }

    private void Unshare(Entry entry)
    {
        if (_shared.GetValueOrDefault(entry.Identity) == entry)
            _shared.Remove(entry.Identity);
    }

    private void CloseIfIdle(Entry entry)
    {
        lock (_gate)
            if (entry.Users == 0)
                _ = Close(entry);
    }

    private Task Close(Entry entry)
    {
        Unshare(entry);
        entry.IdleTimer?.Dispose();
        return entry.Closing ??= CloseAsync(entry);
    }

    private async Task CloseAsync(Entry entry)
    {
        OneThread.LeaveCallersContext();
        await Task.Yield();
        try
        {
            await entry.Opening.CancelLaterAsync();
            await entry.Topic.Ended();
            if (entry.Topic.IsCompletedSuccessfully)
                await (await entry.Topic).Store.StopAsync();
        }
        catch (Exception error)
        {
            SourceTaskLogMessages.OffsetsTopicCloseFailed(logger, entry.Name, error.Message, error);
        }

        lock (_gate)
            _unclosed.Remove(entry);
    }

    private void Release(Entry entry)
    {
        lock (_gate)
        {
            if (--entry.Users == 0 && entry.Closing is null)
                entry.IdleTimer = time.CreateTimer(_ => CloseIfIdle(entry), null, IdleTimeout, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>A lease that keeps a topic's clients open. Dispose it exactly once.</summary>
    internal sealed class Lease : IDisposable
    {
        private readonly ConnectorOffsetTopics _owner;
        private readonly Entry _entry;

        // The caller holds the owner's lock.
        internal Lease(ConnectorOffsetTopics owner, Entry entry)
        {
            (_owner, _entry) = (owner, entry);
            entry.Users++;
            entry.IdleTimer?.Dispose();
        }

        /// <summary>Completes when the topic exists and has been read.</summary>
        public Task<OpenOffsetTopic> Topic => _entry.Topic;

        /// <summary>Another lease on the same clients; null if they are closing.</summary>
        public Lease? TryShare()
        {
            lock (_owner._gate)
                return _entry.Closing is null ? new Lease(_owner, _entry) : null;
        }

        /// <summary>Stops sharing this lease's clients, so that the next caller that acquires the topic opens new clients.</summary>
        public void Invalidate()
        {
            lock (_owner._gate)
                _owner.Unshare(_entry);
        }

        public void Dispose() => _owner.Release(_entry);
    }

    internal sealed class Entry(string name, string identity, Task<OpenOffsetTopic> topic, CancellationTokenSource opening)
    {
        public string Name => name;

        public string Identity => identity;

        public Task<OpenOffsetTopic> Topic => topic;

        public CancellationTokenSource Opening => opening;

        public bool IsUnusable => topic.IsFaulted || topic is { IsCompletedSuccessfully: true, Result.Store.Loss: not null };

        public int Users { get; set; }

        public ITimer? IdleTimer { get; set; }

        public Task? Closing { get; set; }
    }
}
