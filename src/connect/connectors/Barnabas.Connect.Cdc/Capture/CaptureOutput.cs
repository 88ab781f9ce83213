using System.Threading.Channels;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>
/// Ends a session whose batches are not polled. A snapshot's locks block DDL statements, and PostgreSQL cannot shut down while a replication client does not
/// read.
/// </summary>
internal sealed class OutputBlockedException() : Exception("The task is paused, or Kafka is unavailable.");

/// <summary>Passes batches to the task, and keeps the last one's offset for the next session. Used by one session at a time.</summary>
internal sealed class CaptureOutput(CdcConfig config, IOffsetReader offsets, ChannelWriter<IReadOnlyList<SourceRecord>> batches, TimeProvider time, int task)
{
    private static readonly TimeSpan CommitPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<string, object?> _partition = new() { ["server"] = config.Prefix };

    /// <summary>The offset after the last batch, or null if the connector is new.</summary>
    public StoredOffset? Offset { get; private set; }

    /// <summary>Whether this task has written a batch.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>The number of records after which a batch is written.</summary>
    public required int MaxBatchRecords { get; init; }

    /// <summary>The task's memory, which limits the size of a batch.</summary>
    public TaskMemory Memory { get; init; } = TaskMemory.Unlimited;

    /// <inheritdoc cref="SourceTaskContext.Truncations"/>
    public required ITruncationRouter? Router { get; init; }

    public ConnectHeaders Headers { get; } =
        config.Values.GetBoolean("extended.headers.enabled")
            ? new([
                Header("connectorLogicalName", config.Prefix),
                Header("taskId", task.ToString(CultureInfo.InvariantCulture)),
                Header("connectorName", config.Kind.Name),
                Header("runId", Guid.CreateVersion7(time.GetUtcNow()).ToString()),
            ])
            : ConnectHeaders.Empty;

    /// <exception cref="ConnectException">A newer version has written the offset.</exception>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        Offset = await ReadCommittedAsync(cancellationToken);
        if (Offset?.Number(StoredOffset.FormatKey) > StoredOffset.Format)
            throw new ConnectException("The connector's offset was written by a newer version of Barnabas. Upgrade this worker.");
    }

    /// <summary>Returns the offset that a restarted task would read. Thread-safe.</summary>
    public async Task<StoredOffset?> ReadCommittedAsync(CancellationToken cancellationToken) =>
        (await offsets.ReadAsync([_partition], cancellationToken))[0] is { } fields ? new StoredOffset(fields) : null;

    /// <summary>Writes a batch. The worker commits whole polls, so only a final offset-only record has a position.</summary>
    public async ValueTask WriteAsync(List<SourceRecord> records, Dictionary<string, object?> offset, bool commitsAtOnce, CancellationToken cancellationToken)
    {
        records.Add(
            new SourceRecord
            {
                Topic = config.Prefix,
                SourcePartition = _partition,
                SourceOffset = offset,
                IsOffsetOnly = true,
                IsStartOffset = commitsAtOnce,
            }
        );
        await batches.WriteAsync(records, cancellationToken);
        (Offset, HasWritten) = (new StoredOffset(offset), true);
    }

    /// <summary>Waits until the task can take another batch.</summary>
    public Task WaitForRoomAsync(CancellationToken cancellationToken) => batches.WaitToWriteAsync(cancellationToken).AsTask();

    /// <summary>Waits until the last batch's offset is committed.</summary>
    public async Task AwaitCommitAsync(CancellationToken cancellationToken)
    {
        var expected = Offset!.Fields.ToDictionary();
        while ((await ReadCommittedAsync(cancellationToken))?.HasFields(expected) != true)
            await Task.Delay(CommitPollInterval, time, cancellationToken);
    }

    private static ConnectHeader Header(string name, string value) => new("__debezium.context." + name, Schema.String, value);
}
