using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Finds, validates and streams from a binlog position. GTIDs take precedence over the file, because they remain valid after a failover.</summary>
internal sealed class MySqlLog : IChangeLog, IAsyncDisposable
{
    private const string FileTimeKey = "file_created_sec";
    private const string ServerKey = "source_server";

    private readonly MySqlDatabase _database;
    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly BinlogTables _tables;
    private readonly BinlogDecoder _decoder;
    private readonly GtidRecovery _gtidRecovery;
    private CommittedEvents? _dump;
    private IAsyncEnumerator<BinlogEvent>? _replay;
    private long _serverId;
    private BinlogEvent _event;
    private BinlogPosition _handled = new("", 0);

    public MySqlLog(MySqlDatabase database, CdcConfig config, CaptureStatus status)
    {
        (_database, _config, _status, _tables) = (database, config, status, new BinlogTables(database, config, status));
        (_decoder, _gtidRecovery) = (new BinlogDecoder(_tables, config, status), new GtidRecovery(database));
    }

    // The server sends a heartbeat every five seconds.
    public TimeSpan ReadTimeout { get; } = TimeSpan.FromSeconds(60);

    // If events lack their positions, the dump must not omit any, so that their sizes add up.
    private bool Annotates =>
        _database.IsMariaDb && (_config.Values.GetBoolean("include.query") || _database.Variables.GetValueOrDefault("binlog_legacy_event_pos") == "OFF");

    private string Server => _database.Variables.GetValueOrDefault("server_uuid") ?? _database.Variables["server_id"];

    /// <exception cref="ConnectException">The offset has no valid position.</exception>
    public static (BinlogPosition Position, GtidSet? Gtids) PositionOf(StoredOffset offset) =>
        offset.Text("file") is { } file && offset.Number("pos") is { } position
            ? (new(file, Math.Max(position, BinlogPosition.Start)), offset.Text("gtids") is { } gtids ? new GtidSet(gtids) : null)
            : throw new ConnectException("The offset needs the fields file and pos.");

    public async Task InitializeAsync(bool beginsSnapshot, CancellationToken cancellationToken)
    {
        // The catalog is read first, so that a statement right after the position cannot hide the earlier columns.
        var startsAtEnd = beginsSnapshot || _config.Choice("snapshot.mode") != "never";
        var catalog = startsAtEnd ? await _tables.Definitions.ReadAllAsync(cancellationToken) : null;
        var (position, gtids) =
            beginsSnapshot ? await new SnapshotStart(_database, _tables, _config, _status).BeginAsync(cancellationToken)
            : !startsAtEnd ? (new((await _database.Sql.ValueAsync("SHOW BINARY LOGS", cancellationToken))!, BinlogPosition.Start), null)
            : await _database.ReadEndAsync(cancellationToken);
        if (_database.IsMariaDb)
            gtids = await _gtidRecovery.ReadMariaDbAsync(position, cancellationToken);
        (_decoder.Position, _decoder.Gtids) = (position, gtids is null ? null : new GtidSet(gtids));
        await _tables.Definitions.InitializeAsync(catalog, position, cancellationToken);
    }

    public async Task<string?> ResumeAsync(StoredOffset offset, CancellationToken cancellationToken)
    {
        var (position, gtids) = PositionOf(offset);
        var (_, executed) = await _database.ReadEndAsync(cancellationToken);
        (_decoder.Position, _decoder.Gtids) = (position, _database.IsMariaDb || executed is not null ? gtids : null);
        if (!_config.Snapshot.Streams)
            return null;
        if (_decoder.Gtids is not { IsEmpty: false })
        {
            if (offset.Text(ServerKey) is { } server && server != Server)
                return $"The stored position {position} belongs to another server, and has no GTIDs.";
        }
        else if (executed is not null && await _database.Sql.ValueAsync($"SELECT GTID_SUBSET('{gtids}', @@global.gtid_executed)", cancellationToken) != "1")
        {
            return $"The server lacks some of the stored GTIDs {gtids}. It was restored or replaced, or it is a replica that has not caught up.";
        }

        try
        {
            await using var probe = await BinlogDump.StartAsync(_database.Login, position, _decoder.Gtids, serverId: 0, annotates: false, cancellationToken);
            while (await probe.ReadAsync(cancellationToken) is { Type: EventType.Rotate or EventType.FormatDescription } read)
            {
                if (read.Type != EventType.FormatDescription || read.Start.File != position.File)
                    continue;
                if (_decoder.Gtids is not { IsEmpty: false } && offset.Number(FileTimeKey) is { } created && created != read.Seconds)
                    return $"The server no longer has the binlog at {position}. The binlog was reset, and this file has other content.";
                _decoder.File = (position.File, read.Seconds);
            }
        }
        catch (Exception error) when (error is BinlogServerException { Number: BinlogDump.FatalReadError } or MalformedBinlogException)
        {
            return $"The server no longer has the binlog at {position}. It may have been purged: {error.Message.TrimEnd('.')}.";
        }
        _tables.Restore(offset);
        _decoder.Prepared.Restore(offset);
        return null;
    }

    /// <summary>Uses Debezium's field names.</summary>
    public void Save(Dictionary<string, object?> offset)
    {
        (offset["file"], offset["pos"], offset[ServerKey]) = (_decoder.Position.File, _decoder.Position.Offset, Server);
        if (_decoder.File is var (file, created) && file == _decoder.Position.File)
            offset[FileTimeKey] = created;
        if (_decoder.Gtids is { } gtids)
            offset["gtids"] = gtids.ToString();
        _tables.Save(offset);
        _decoder.Prepared.Save(offset);
    }

    public Struct SnapshotSource(TableName table, string phase, long micros) =>
        EventSchemas.Source(
            _config,
            micros,
            phase,
            table.Namespace,
            null,
            table.Name,
            0L,
            null,
            _decoder.Position.File,
            _decoder.Position.Offset,
            0,
            null,
            null
        );

    public async Task DescribeTablesAsync(IReadOnlyList<TableName> tables, EventWriter writer, CancellationToken cancellationToken)
    {
        var changes = _decoder.SchemaChanges;
        foreach (var table in changes.IsEnabled ? await _database.Catalog.ReadAsync(tables, cancellationToken) : [])
        {
            if (await ReadDdlAsync(table.Name, cancellationToken) is not { } ddl)
                continue;
            var micros = EventSchemas.ToMicros(_status.Time.GetUtcNow());
            var source = SnapshotSource(table.Name, "true", micros);
            changes.Write(writer, source, micros / 1000, table.Name.Namespace, ddl, [SchemaChanges.Describe("CREATE", table.Name, table)]);
        }
    }

    private async Task<string?> ReadDdlAsync(TableName table, CancellationToken cancellationToken)
    {
        try
        {
            return (await _database.Sql.QueryAsync($"SHOW CREATE TABLE {_database.From(table)}", cancellationToken))[0][1];
        }
        catch (System.Data.Common.DbException error) when (_database.IsPermanent(error))
        {
            _status.Warn($"The schema change topic lacks {table}: {error.Message}");
            return null;
        }
    }

    public async Task<string> StartAsync(IChangeHandler handler, CancellationToken cancellationToken)
    {
        _tables.Handler = handler;
        _serverId = _config.Values.GetLong("database.server.id") is > 0 and var configured
            ? configured
            : System.IO.Hashing.Crc32.HashToUInt32(System.Text.Encoding.UTF8.GetBytes($"{_config.Prefix} {_config.Name}")) | 0x10000;
        await _tables.StartAsync(_decoder.Position, _decoder.Gtids, cancellationToken);
        _dump = await StartDumpAsync(_decoder.Position, _decoder.Gtids, _serverId, cancellationToken);
        return _decoder.Gtids is { IsEmpty: false } gtids ? $"the GTIDs after {gtids}" : _decoder.Position.ToString();
    }

    public async ValueTask<int> ReadAsync(CancellationToken cancellationToken)
    {
        if (_decoder.Committed is var (transaction, end))
            (_replay, _decoder.Committed) = (
                new PreparedReplay(_decoder, (position, gtids, token) => StartDumpAsync(position, gtids, serverId: 0, token))
                    .ReadAsync(transaction, end, cancellationToken)
                    .GetAsyncEnumerator(cancellationToken),
                null
            );
        if (_replay is not null && await _replay.MoveNextAsync())
            return (_event = _replay.Current).Body.Length;
        _replay = null;
        try
        {
            _event = await _dump!.ReadAsync(cancellationToken) ?? throw new IOException("The server ended the binlog dump");
            return _event.Body.Length;
        }
        catch (BinlogServerException error) when (error.Message.Contains("same server_", StringComparison.Ordinal))
        {
            _status.Warn($"Another connector or replica has connected with the server ID {_serverId}. Set database.server.id to a unique value.");
            throw;
        }
    }

    public ValueTask HandleAsync(CancellationToken cancellationToken)
    {
        _handled = _event.End;
        return _decoder.Gtids is null ? HandleWithoutGtidsAsync(cancellationToken) : _decoder.HandleAsync(_event, cancellationToken);
    }

    public async Task<Func<bool>> ReadEndAsync(CancellationToken cancellationToken) => CreateEndCheck(await _database.ReadEndAsync(cancellationToken));

    public async Task<Func<bool>> PinEndAsync(CancellationToken cancellationToken) =>
        await _database.PinAsync(new SnapshotStart(_database, _tables, _config, _status), _decoder.Position, cancellationToken) is { } pinned
            ? CreateEndCheck(pinned)
            : await ReadEndAsync(cancellationToken);

    public ValueTask UnpinAsync() => _database.UnpinAsync();

    public void OnIdle()
    {
        if (!_decoder.Handler.Writer.IsInTransaction)
            _status.OnCaughtUp();
    }

    // The server purges its binlog by age, and not by the progress of a client.
    public Task MaintainAsync(Func<CancellationToken, Task<StoredOffset?>> readCommitted, TimeProvider time, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    public Task OnStoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await (_replay?.DisposeAsync() ?? default);
        await (_dump?.DisposeAsync() ?? default);
    }

    private async Task<CommittedEvents> StartDumpAsync(BinlogPosition position, GtidSet? gtids, long serverId, CancellationToken cancellationToken) =>
        new(
            await BinlogDump.StartAsync(_database.Login, position, gtids, serverId, Annotates, cancellationToken),
            (start, token) => BinlogDump.StartAsync(_database.Login, start, gtids: null, serverId: 0, Annotates, token),
            _decoder.IsRead
        );

    // A dump that starts after GTIDs skips their events, so its position can remain before the end.
    private Func<bool> CreateEndCheck((BinlogPosition Position, string? Gtids) end)
    {
        var gtids = end.Gtids is null || _decoder.Gtids is null ? null : new GtidSet(end.Gtids).ToString();
        return () => !_handled.IsBefore(end.Position) || (gtids is not null && gtids == _decoder.Gtids?.ToString());
    }

    private async ValueTask HandleWithoutGtidsAsync(CancellationToken cancellationToken)
    {
        await _decoder.HandleAsync(_event, cancellationToken);
        if (_decoder.UntrackedGtid is { } gtid)
            (_decoder.Gtids, _decoder.UntrackedGtid) = (await _gtidRecovery.FindAsync(gtid, _decoder.Position, cancellationToken), null);
    }
}
