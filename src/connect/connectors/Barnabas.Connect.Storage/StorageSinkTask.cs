using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Stores;
using Barnabas.Protocol;

namespace Barnabas.Connect.Storage;

/// <summary>
/// Routes records to their partitions' writers and enforces the task's buffer limits. The store is used only in puts, whose failures the worker retries
/// and reports, and when partitions are closed.
/// </summary>
/// <param name="flavor">The connector's keys and file names.</param>
/// <param name="store">A store to use instead of the configured one.</param>
internal sealed class StorageSinkTask(SinkFlavor flavor, IFileStore? store = null) : SinkTask
{
    // These limit the bookkeeping per open file and the size of a commit entry.
    private const int MaxOpenFiles = 10_000;
    private const int MinSpilledChunkLimit = 65_536;

    // Shorter than the default of task.shutdown.graceful.timeout.ms.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<TopicPartition, PartitionWriter> _writers = [];
    private TaskServices _services = null!;
    private IFileStore? _store;
    private bool _hasRefreshedPermissions;

    public BufferUsage Usage { get; } = new();

    // Each spilled chunk has an index entry of 16 bytes in memory. With a small budget and many directories, a chunk holds a single row.
    private bool IsFull =>
        Usage.Files >= MaxOpenFiles
        || Usage.RowBytes >= _services.Limit.Bytes
        || Usage.MemoryBytes > _services.Config.MemoryBytes
        || Usage.SpilledChunks >= Math.Max(MinSpilledChunkLimit, _services.Config.MemoryBytes / 32);

    public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        var config = new StorageConfig(flavor, configs);
        _store = store ?? config.OpenStore(context.Time);
        var format = config.CreateFormat(_store);
        var takeover = config.OriginalLogsDirectory is { } logs
            ? new HdfsTakeover(_store, config, context.ConnectorName, logs, format.Extension, context.Logger)
            : null;
        _services = new TaskServices(config, context, _store, format, Usage, new BufferLimit(Usage, config.MemoryBytes, context.Logger), takeover);
        if (context.TaskNumber == 0 && string.Join(", ", UnsupportedKeys.FindIgnored(flavor, configs)) is { Length: > 0 } ignored)
            StorageLogMessages.SettingsIgnored(context.Logger, ignored);
        context.RetryDelay = config.RetryBackoff;
        return Task.CompletedTask;
    }

    public override Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
            _writers.Add(partition, new PartitionWriter(partition, _services));
        return Task.CompletedTask;
    }

    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            if (!_hasRefreshedPermissions)
                await RefreshPermissionsAsync(cancellationToken);
            var now = _services.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var open in _writers.Values)
                await open.BeginPutAsync(now, cancellationToken);
            PartitionWriter? writer = null;
            for (var i = 0; i < records.Count; i++)
            {
                var record = records[i];
                var partition = new TopicPartition(record.OriginalTopic, record.OriginalPartition);
                if (writer is null || writer.Partition != partition)
                    writer = _writers[partition];
                if (Usage.MemoryBytes > _services.Config.MemoryBytes && !_services.Limit.IsMemoryOnly)
                    Spill();
                while (IsFull)
                    await CommitLargestAsync(cancellationToken);
                await writer.WriteAsync(record, now, cancellationToken);
            }

            foreach (var open in _writers.Values)
                open.EndPut();
        }
        catch (IOException error)
        {
            _services.Metrics.Failures.Add(1);
            throw new RetriableException(error.Message, error);
        }
        finally
        {
            _services.Metrics.BufferedBytes.Record(Usage.RowBytes);
        }
    }

    /// <summary>Before a close, commits the open files, so that the group's offsets include them.</summary>
    public override async Task<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellationToken
    )
    {
        if (_services.Context.IsFinalPreCommit)
            await CommitBeforeCloseAsync(offsets.Keys, cancellationToken);
        return offsets.ToDictionary(pair => pair.Key, pair => _writers[pair.Key].PreCommit(pair.Value));
    }

    /// <summary>Commits the open files if no pre-commit came first. The commit log makes this safe even for a lost partition.</summary>
    public override async Task CloseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        try
        {
            await CommitBeforeCloseAsync(partitions, CancellationToken.None);
        }
        finally
        {
            foreach (var partition in partitions)
            {
                if (_writers.Remove(partition, out var writer))
                    writer.Dispose();
            }

            _services.Metrics.BufferedBytes.Record(Usage.RowBytes);
        }
    }

    public override Task StopAsync()
    {
        foreach (var writer in _writers.Values)
            writer.Dispose();
        _store?.Dispose();
        return Task.CompletedTask;
    }

    private async Task RefreshPermissionsAsync(CancellationToken cancellationToken)
    {
        if (_store is WebHdfsStore hdfs)
            await hdfs.RefreshPermissionsAsync(_services.Context.Logger, cancellationToken);
        _hasRefreshedPermissions = true;
    }

    // One attempt per partition, because a second timeout would exceed the time that a stop may take.
    private async Task CommitBeforeCloseAsync(IEnumerable<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, _services.Context.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        foreach (var partition in partitions)
        {
            if (!_writers.TryGetValue(partition, out var writer) || writer.IsClosing)
                continue;
            writer.IsClosing = true;
            try
            {
                await writer.CommitAsync(limit.Token);
            }
            catch (Exception error) when (error is IOException or OperationCanceledException or ConnectException)
            {
                _services.Metrics.Failures.Add(1);
                StorageLogMessages.CloseFailed(_services.Context.Logger, partition, error is OperationCanceledException ? "timed out" : error.Message);
            }
        }
    }

    // After a failure, the rows remain in memory, and a commit releases them.
    private void Spill()
    {
        try
        {
            foreach (var writer in _writers.Values)
                writer.Batch?.Spill();
        }
        catch (IOException error)
        {
            _services.Limit.Reduce(error);
        }
    }

    private Task CommitLargestAsync(CancellationToken cancellationToken) =>
        _writers
            .Values.MaxBy(writer => Usage.Files >= MaxOpenFiles ? writer.Batch?.Files.Count : writer.Batch?.Files.Sum(file => file.Rows.Length))!
            .CommitAsync(cancellationToken);
}
