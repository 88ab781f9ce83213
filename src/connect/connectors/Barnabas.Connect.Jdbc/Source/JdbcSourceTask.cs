using System.Data.Common;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Reads its tables in turn over one connection. If the connection fails, it reconnects and resumes from the last offset.</summary>
public sealed class JdbcSourceTask : SourceTask
{
    // The worker commits offsets and pauses between polls.
    private static readonly TimeSpan LongestPoll = TimeSpan.FromSeconds(1);

    private readonly List<TableQuery> _queries = [];
    private readonly List<SourceRecord> _startOffsets = [];
    private Task<List<SourceRecord>>? _prefetch;
    private CancellationTokenSource? _prefetchCancellation;
    private volatile bool _isCancelledByPause;
    private bool _needsExpressionCheck;
    private JdbcSourceConfig? _config;
    private Connections? _connections;
    private DbConnection? _connection;
    private TimeProvider _time = TimeProvider.System;
    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();
    private SourceTaskContext? _context;
    private IDatabaseDialect? _dialect;

    /// <summary>The registered dialects.</summary>
    internal IReadOnlyList<IDatabaseDialectProvider> Dialects { get; init; } = [];

    /// <inheritdoc/>
    public override IReadOnlyList<SourceRecord> StartOffsets => _startOffsets;

    /// <inheritdoc/>
    public override async Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _context = context;
        _configs = configs;
        _time = context.Time;
        _config = new JdbcSourceConfig(configs);
        _dialect = DialectCatalog.Create(_config.Values, isQuoting: true, Dialects);
        _connections = new Connections(_dialect, _config.Values, _time, context.Logger) { WaitsFor = context.WaitsFor };
        _needsExpressionCheck = _config.Query.Length > 0 || _config.Values.GetList("table.types").Contains("VIEW", StringComparer.OrdinalIgnoreCase);
        await MakeQueriesAsync(cancellationToken);
        if (_queries.Exists(query => query.StartsNow))
            await ChooseStartOffsetsAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        var read = Interlocked.Exchange(ref _prefetch, null) ?? StartReadAsync(cancellationToken);
        while (await IsStillRunningAsync(read))
        {
            if (!_context!.IsPauseRequested())
                continue;
            _prefetch = read;
            return [];
        }

        var records = await read;

        // The next batch of an open result is read while the worker converts and sends this one.
        if (_queries.Exists(query => query.IsOpen))
            _prefetch = StartReadAsync(cancellationToken);
        return records;
    }

    /// <inheritdoc/>
    public override async ValueTask PauseAsync(CancellationToken cancellationToken)
    {
        // The first poll after the pause returns its rows or its error.
        if (_prefetch is Task prefetch && await IsStillRunningAsync(prefetch))
            await CancelReadAsync(prefetch, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();

        // A bulk query starts again after the pause, when these rows may have been deleted.
        if (_config!.QueryMode == SourceMode.Bulk && _prefetch is { IsCompletedSuccessfully: true } && _queries.Exists(query => query.IsOpen))
            _prefetch = null;

        // An open result holds a lock that blocks ALTER TABLE, and in SQLite every writer.
        if (_queries.Exists(query => query.IsOpen))
            await DisconnectAsync();
    }

    /// <inheritdoc/>
    public override Task StopAsync()
    {
        if (_prefetch is not Task { IsCompleted: false } prefetch)
            return DisconnectAsync();
        return _connections!.CloseAsync(async () =>
        {
            // Its rows were never polled, so neither they nor its error matter. The token of the polls is not cancelled if the task has failed.
            await _prefetchCancellation!.CancelAsync().Ended();
            await prefetch.Ended();
            await DisconnectAsync();
        });
    }

    // Drivers report a cancelled command with various exceptions.
    private static bool MayBeCancellation(Exception error) =>
        error is OperationCanceledException or InvalidOperationException || Connections.IsDatabaseFailure(error);

    private Task<List<SourceRecord>> StartReadAsync(CancellationToken cancellationToken)
    {
        _prefetchCancellation?.Dispose();
        _prefetchCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _isCancelledByPause = false;
        return ReadBatchAsync(_prefetchCancellation.Token);
    }

    private async Task<bool> IsStillRunningAsync(Task read)
    {
        await read.Joined().WaitAsync(LongestPoll, _time, CancellationToken.None).Ended();
        return !read.IsCompleted;
    }

    private async Task CancelReadAsync(Task read, CancellationToken cancellationToken)
    {
        _isCancelledByPause = true;
        await _prefetchCancellation!.CancelLaterAsync().Ended();
        await read.WaitAsync(cancellationToken).Ended();
        cancellationToken.ThrowIfCancellationRequested();

        // The read was waiting until its query is due, so it has no rows.
        if (read.IsCanceled)
            _prefetch = null;
    }

    private async Task<List<SourceRecord>> ReadBatchAsync(CancellationToken cancellationToken)
    {
        var query = _queries.MinBy(query => query.Due)!;
        var wait = _time.GetElapsedTime(_time.GetTimestamp(), query.Due);
        if (!query.IsOpen && wait > TimeSpan.Zero)
        {
            await Task.Delay(wait < LongestPoll ? wait : LongestPoll, _time, cancellationToken);
            if (wait > LongestPoll)
                return [];
        }

        var most = _config!.Values.GetInt("batch.max.rows");
        var records = new List<SourceRecord>(most);
        try
        {
            _connection ??= await ReconnectAsync(cancellationToken);
            var hasMore = await _connections!.WatchQueryAsync(ReadAsync(_connection), query.Name);
            if (query.IsMissing)
                return Pause(query, $"The table {query.Name} no longer exists. If it reappears, reading resumes from the last offset");
            (query.IsPaused, query.HasSucceeded) = (false, true);
            if (!hasMore && query.Wait.Reason is { } blocked)
                _context!.Partitions.Pause(query.Partition, blocked);
            else
                _context!.Partitions.Resume(query.Partition);
            if (hasMore)
                return records;
            query.Due = _time.GetTimestamp() + (long)(query.Wait.Backoff.TotalSeconds * _time.TimestampFrequency);
            if (_dialect!.Source.NeedsNewConnection)
                await DisconnectAsync();
            return records;
        }
        catch (Exception error) when (_isCancelledByPause && MayBeCancellation(error))
        {
            // The next query starts after these records, unless it is a bulk query.
            await DisconnectAsync();
            if (_config.QueryMode == SourceMode.Bulk)
                records.Clear();
            return records;
        }
        catch (ReplicaException error)
        {
            await DropConnectionAsync(query);
            return Pause(query, error.Message);
        }
        catch (ConnectException error) when (error is not DataException && _connection is not null && !query.IsOpen && HasOtherTables(query))
        {
            return Pause(query, error.Message);
        }
        catch (Exception error) when (Connections.IsDatabaseFailure(error) || error is InvalidOperationException || IsDriverTimeout(error))
        {
            await DropConnectionAsync(query);
            if (IsStopping())
                throw new OperationCanceledException(cancellationToken);
            if (records.Count > 0)
            {
                // These records are complete, and the next query starts after them.
                JdbcLogMessages.ReadingBroke(_context!.Logger, records.Count, query.Name, error.Message);
                return records;
            }

            // A column may have been dropped since the table's definition was cached.
            if (error is DbException refusal && _dialect!.Source.IsRefusal(refusal) && !query.InvalidateColumns())
            {
                var reason = $"The database rejected the query for {query.Name}: {error.Message}";
                // A custom query with an unknown table or column is usually mistyped.
                var waits = HasOtherTables(query) || (DatabaseErrors.LacksObjectOrPermission(refusal) && (_config.Query.Length == 0 || query.HasSucceeded));
                return waits ? Pause(query, reason) : throw new ConnectException(reason, error);
            }
            throw new RetriableException($"Reading from the database failed at {query.Name}: {error.Message}", error);
        }

        // Yields first, because some drivers block.
        async Task<bool> ReadAsync(DbConnection connection)
        {
            await Task.Yield();
            if (_needsExpressionCheck && await _dialect!.Source.CheckExpressionsAsync(connection, cancellationToken) is { } warning)
                JdbcLogMessages.MayComputeWrongValues(_context!.Logger, warning);
            _needsExpressionCheck = false;
            if (!query.IsOpen)
                await query.OpenAsync(connection, cancellationToken);
            return await query.ReadAsync(records, most, _context!.Memory.PollBytes, cancellationToken);
        }

        bool IsDriverTimeout(Exception error) => error is OperationCanceledException && !IsStopping();

        bool IsStopping() => cancellationToken.IsCancellationRequested && !_isCancelledByPause;
    }

    private bool HasOtherTables(TableQuery query) => _queries.Exists(other => other != query && !other.IsPaused);

    private List<SourceRecord> Pause(TableQuery query, string reason)
    {
        query.IsPaused = true;
        query.Due = _time.GetTimestamp() + (long)(_context!.Partitions.Pause(query.Partition, reason).TotalSeconds * _time.TimestampFrequency);
        return [];
    }

    // An outage can outlast connection.attempts, and the worker then polls again.
    private async Task<DbConnection> ReconnectAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _connections!.OpenAsync(cancellationToken);
        }
        catch (ConnectException error) when (Connections.IsOutage(error))
        {
            throw new RetriableException(error.Message, error.InnerException!);
        }
    }

    // Closing can continue in the background, so it shares no state with later polls.
    private Task DisconnectAsync()
    {
        if (_connection is not { } connection)
            return Task.CompletedTask;
        _connection = null;
        var releases = _queries.ConvertAll(query => query.Detach(cancels: true));
        return _connections!.CloseAsync(async () =>
        {
            await using (connection)
            {
                foreach (var release in releases)
                    await release();
            }
        });
    }

    private async Task ChooseStartOffsetsAsync(CancellationToken cancellationToken)
    {
        var connection = _connection = await _connections!.OpenAfterOutageAsync(cancellationToken);
        try
        {
            _startOffsets.AddRange(await _connections.WatchAsync(ChooseAsync(), cancellationToken));
        }
        catch (Exception error) when (Connections.IsDatabaseFailure(error))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new ConnectException($"Failed to determine the start position for timestamp.initial=-1: {error.Message}", error);
        }

        // Yields first, because some drivers block.
        async Task<List<SourceRecord>> ChooseAsync()
        {
            await Task.Yield();
            var now = await _dialect!.Source.NowAsync(connection, cancellationToken);
            var offsets = new List<SourceRecord>();
            foreach (var query in _queries.Where(query => query.StartsNow))
                if (await query.StartNowAsync(connection, now, cancellationToken) is { } offset)
                    offsets.Add(offset);
            return offsets;
        }
    }

    private async Task MakeQueriesAsync(CancellationToken cancellationToken)
    {
        List<TableId?> tables = [.. TableId.ParseList(_configs[JdbcSourceConfig.TablesKey])];
        // A null table represents the custom query.
        if (tables.Count == 0)
            tables.Add(null);
        var offsets = await _context!.Offsets.ReadAsync([.. tables.Select(TableQuery.PartitionOf)], cancellationToken);
        var warnings = new SourceWarnings(_context);
        for (var i = 0; i < tables.Count; i++)
            _queries.Add(new TableQuery(_config!, _dialect!, tables[i], TablePosition.Of(offsets[i], _dialect!.Source), _context, warnings, tables.Count));
    }

    private async Task DropConnectionAsync(TableQuery query)
    {
        await query.CloseAsync();
        // Let the other due tables go first, so that a failing table does not block them.
        query.Due = _time.GetTimestamp();
        if (_connection is not null)
            await _connection.DisposeAsync();
        _connection = null;
    }
}
