using System.Text;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Stores;

/// <summary>
/// Writes status records in the background, and orders local changes with the records that are read back. Each key has at most one record in
/// flight and one waiting, so an offline partition neither uses more memory over time nor delays other partitions. Thread-safe.
/// </summary>
internal sealed class StatusWriter(KafkaLog log, string topic, ClientEnvironment environment, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Backoff _backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(30), environment.Random);

    /// <summary>Applies a change to the local view and writes its record. A null value is a tombstone.</summary>
    public void Put(string key, byte[]? value, Action apply)
    {
        Entry? entry;
        lock (_gate)
        {
            apply();
            if (!_entries.TryGetValue(key, out entry))
                _entries[key] = entry = new Entry();
            entry.Value = value;
            entry.IsDirty = true;
            if (entry.Writing is not null)
                return;
            entry.Writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        _ = WriteAsync(key, entry);
    }

    /// <summary>Applies a record that was read, unless it precedes the last local change of its key in the log.</summary>
    public void OnRead(string key, long offset, Action apply)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out var entry))
            {
                apply();
                return;
            }

            entry.LastRead = (offset, apply);
            Resolve(key, entry);
        }
    }

    /// <summary>Waits until the keys that have changed so far are written.</summary>
    public Task FlushAsync(CancellationToken cancellationToken)
    {
        List<Task> writing;
        lock (_gate)
            writing = [.. _entries.Values.Select(entry => entry.Writing?.Task.Joined()).OfType<Task>()];
        return Task.WhenAll(writing).WaitAsync(cancellationToken);
    }

    /// <summary>Waits until one key is written.</summary>
    public Task FlushAsync(string key)
    {
        lock (_gate)
            return _entries.GetValueOrDefault(key)?.Writing?.Task.Joined() ?? Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(KafkaLog.CloseTimeout, environment.Time);
        await FlushAsync(timeout.Token).Ended();
        await _stopping.CancelLaterAsync();
    }

    private async Task WriteAsync(string key, Entry entry)
    {
        OneThread.LeaveCallersContext();
        for (var failures = 0; TryTake(key, entry, out var value); )
        {
            try
            {
                var offset = await log.AppendAsync(Encoding.UTF8.GetBytes(key), value, _stopping.Token);
                lock (_gate)
                    entry.WrittenOffset = offset;
                failures = 0;
            }
            catch (Exception error) when (_stopping.IsCancellationRequested || error is KafkaException { ErrorCode: ErrorCode.MessageTooLarge })
            {
                StoreLogMessages.StatusNotWritten(logger, key, topic, error.Message, "The record was dropped.");
            }
            catch (Exception error)
            {
                StoreLogMessages.StatusNotWritten(logger, key, topic, error.Message, "Retrying.");
                lock (_gate)
                    entry.IsDirty = true;
                await Task.Delay(_backoff.After(++failures), environment.Time, _stopping.Token).Ended();
            }
        }
    }

    private bool TryTake(string key, Entry entry, out byte[]? value)
    {
        lock (_gate)
        {
            value = entry.Value;
            if (entry.IsDirty)
            {
                entry.IsDirty = false;
                return true;
            }

            entry.Writing!.SetResult();
            entry.Writing = null;
            Resolve(key, entry);
            return false;
        }
    }

    // The local value stays until its own record, or a later one, has been read.
    private void Resolve(string key, Entry entry)
    {
        if (entry.Writing is not null || entry.LastRead is not var (offset, apply) || offset < entry.WrittenOffset)
            return;
        _entries.Remove(key);
        apply();
    }

    private sealed class Entry
    {
        public byte[]? Value { get; set; }

        public bool IsDirty { get; set; }

        public TaskCompletionSource? Writing { get; set; }

        public long WrittenOffset { get; set; } = -1;

        public (long Offset, Action Apply)? LastRead { get; set; }
    }
}
