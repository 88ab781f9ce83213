using System.Globalization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using Barnabas.Protocol;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>Connects a <see cref="ContinuousQuery"/> to its topic and to the worker. A poll ends with the offsets that cover its records.</summary>
internal sealed class SqlSourceTask : SourceTask
{
    private const long MinCacheBytes = 512 * 1024;
    private const long MaxCacheBytes = 8 * 1024 * 1024;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StoreBackoff = TimeSpan.FromMilliseconds(20);

    private SourceTaskContext _context = null!;
    private SqlConfig _config = null!;
    private int _taskCount;
    private bool _onlyCountsDefects;
    private InputTopic? _input;
    private RegistryReader? _registry;
    private ContinuousQuery? _query;
    private long _probedAt;
    private long _storedClosed = long.MinValue;

    private long Now => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public override DefectHandling? FindDefectHandling(IReadOnlyDictionary<string, string> configs) =>
        Has(configs, "errors.tolerance", "none") ? null : new(SqlConfig.FindDefaultDeadLetterTopic(configs));

    public override Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        (_context, _config) = (context, new(configs));
        _taskCount = int.Parse(configs[SqlConfig.TaskCountKey], CultureInfo.InvariantCulture);
        _onlyCountsDefects =
            string.IsNullOrWhiteSpace(configs.GetValueOrDefault(SqlConfig.DeadLetterKey))
            && FindDefectHandling(configs) is { Topic: null }
            && !Has(configs, "errors.log.enable", "true");
        _registry = _config.CreateRegistry();
        _input = new(_config.Input, context);
        return Task.CompletedTask;
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        try
        {
            if ((_query ??= await OpenAsync(cancellationToken)) is not { } query)
                return [];
            await ContinueAsync(query, cancellationToken);
            if (query.Output.Count > 0)
                query.AddOffsets();
            List<SourceRecord> records = [.. query.Output];
            query.Output.Clear();
            return records;
        }
        catch (Exception error) when (error is KafkaException { IsRetriable: true } or TimeoutException or DependencyException { IsTransient: true })
        {
            throw new RetriableException(error.Message, error);
        }
        catch (Exception error) when (error is QueryException or KafkaException)
        {
            throw new ConnectException($"Failed to query {_config.Input}: {error.Message}", error);
        }
    }

    public override async Task StopAsync()
    {
        _query?.Dispose();
        _registry?.Dispose();
        if (_input is not null)
            await _input.DisposeAsync();
    }

    private static bool Has(IReadOnlyDictionary<string, string> configs, string key, string value) =>
        value.Equals(configs.GetValueOrDefault(key)?.Trim(), StringComparison.OrdinalIgnoreCase);

    private async Task ContinueAsync(ContinuousQuery query, CancellationToken stop)
    {
        var windows = query as WindowQuery;
        for (var missing = windows?.Tracker.TakeMissing() - _input!.Deleted; missing > 0; missing--)
            _context.Discard($"Compaction removed records of open windows from {_config.Input} before a restart. Increase its min.compaction.lag.ms.");
        if (windows is { CanWrite: true })
        {
            // A crash must not reopen a window whose rows may be in the output.
            if (
                !_context.IsExactlyOnce
                && _storedClosed < windows.Closed
                && (_storedClosed = (await ReadOffsetsAsync(stop))[0].ReadCheckpoint().Closed) < windows.Closed
            )
            {
                await Task.Delay(StoreBackoff, _context.Time, stop);
                return;
            }
            windows.Write();
            windows.AddOffsets();
        }
        else if (_context.Time.GetElapsedTime(_probedAt) >= ProbeInterval)
        {
            var now = Now;
            var ends = await _input.ProbeAsync(stop);
            _probedAt = _context.Time.GetTimestamp();
            windows?.Tracker.TryClose(ends, now);
            query.AddOffsets();
        }
        else
        {
            windows?.Now = Now;
            await _input.ReadAsync(query, partition => partition % _taskCount == _context.TaskNumber, stop);
        }
    }

    private async Task<List<StoredOffset>> ReadOffsetsAsync(CancellationToken stop)
    {
        var partitions = Enumerable
            .Range(0, _config.Window is null ? _input!.Partitions.Count : 1)
            .Select(partition => StoredOffset.PartitionOf(_config, partition));
        return [.. (await _context.Offsets.ReadAsync([.. partitions], stop)).Select(fields => new StoredOffset(_config, fields))];
    }

    // Returns null while the topic has no records from which to infer the columns.
    private async Task<ContinuousQuery?> OpenAsync(CancellationToken stop)
    {
        await _input!.ProbeAsync(stop);
        var offsets = await ReadOffsetsAsync(stop);
        _input.Id = offsets.Select(offset => offset.TopicId).FirstOrDefault(id => id is not null) ?? _input.Id;
        await _input.ProbeAsync(stop);
        var types = offsets.Select(offset => offset.Types).MaxBy(stored => stored.Fields.Count + stored.Results.Count)!;
        var limits = new QueryLimits(Math.Clamp(_context.Memory.BufferBytes / 2, MinCacheBytes, MaxCacheBytes), _config.Timeout, _context.Time);
        var context = new QueryContext(_config, _input.Id!, limits, _registry, _context.Skip, stop) { Discard = _onlyCountsDefects ? _context.Discard : null };
        var columns = types.Fields.Count + types.Results.Count > 0 ? context.Plan(types.Fields, []) : await InferAsync(context, stop);
        if (columns is null)
            return null;
        ContinuousQuery query = _config.Window is not null
            ? new WindowQuery(context, columns, offsets[0], Now)
            : new RecordQuery(context, columns, types, offsets.Index().ToDictionary(offset => offset.Index, offset => offset.Item.Position));
        try
        {
            // Records that were deleted before the query first read their partition are not lost.
            foreach (var (partition, start) in await _input.FindStartsAsync(stop))
            {
                if (partition.Partition % _taskCount == _context.TaskNumber && offsets[_config.Window is null ? partition.Partition : 0].IsEmpty)
                    query.Advance(partition.Partition, start);
            }
            return query;
        }
        catch
        {
            query.Dispose();
            throw;
        }
    }

    private async Task<List<Column>?> InferAsync(QueryContext context, CancellationToken stop)
    {
        for (var isSample = true; ; isSample = false)
        {
            var rows = new RowReader(_config.Input, [], _registry, stop);
            await _input!.ScanAsync(rows, isSample, stop);
            if (rows.Count == 0 && !isSample)
            {
                // An empty topic makes the task idle, not blocked, so it reports no wait.
                await Task.Delay(ProbeInterval, _context.Time, stop);
                return null;
            }
            try
            {
                if (rows.Count == 0)
                    continue;
                var columns = context.Plan([], rows.Scanner.Fields);
                RequireTimeField([.. rows.Scanner.Fields.Select(field => field.Name), .. _config.Declared.Select(column => column.Name)]);
                if (columns.TrueForAll(column => column.NestedColumns.Count == 0))
                    return columns;
                // Only the plan shows which nested values need a type.
                rows = new(_config.Input, columns, _registry, stop);
                await _input.ScanAsync(rows, isSample, stop);
                return context.Plan([], rows.Scanner.Fields);
            }
            catch (QueryException error) when (error.MissingColumn is not null)
            {
                if (!isSample)
                    throw rows.DecodingProblem is { } problem ? new QueryException($"{error.Message} Some records have no fields: {problem}.") : error;
            }
        }
    }

    private void RequireTimeField(List<string> fields)
    {
        if (_config.TimeColumn is { } time && !fields.Contains(time))
            throw new QueryException($"window.time.column is {time}, but the fields are {string.Join(", ", fields.Distinct())}.") { MissingColumn = time };
    }
}
