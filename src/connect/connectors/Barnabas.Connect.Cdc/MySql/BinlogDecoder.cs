using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Turns binlog events into changes, and tracks the position after the last complete transaction. Not thread-safe.</summary>
internal sealed class BinlogDecoder(BinlogTables tables, CdcConfig config, CaptureStatus status)
{
    private const int MaxTableMaps = 100_000;
    private const int CompletesXa = 128;

    private readonly Dictionary<long, MappedTable?> _tablesById = [];
    private readonly Dictionary<TableName, bool> _isRead = [];
    private readonly bool _includesQueries = config.Values.GetBoolean("include.query");
    private BinlogEvent _event;
    private BinlogPosition _groupStart;
    private string? _committingXid;
    private bool _isInGroup;
    private bool _isStandalone;
    private string? _gtid;
    private long? _commitMicros;
    private long? _thread;
    private string? _query;

    public IChangeHandler Handler { get; set; } = null!;

    public SchemaChanges SchemaChanges { get; } = new(config);

    /// <summary>The position after the last complete transaction.</summary>
    public BinlogPosition Position { get; set; }

    /// <summary>The complete transactions, or null if not all of them are known by their GTIDs.</summary>
    public GtidSet? Gtids { get; set; }

    /// <summary>The latest binlog file, and the time at which the server created it. A reset binlog reuses file names.</summary>
    public (string Name, long Seconds)? File { get; set; }

    public PreparedTransactions Prepared { get; } = new();

    /// <summary>
    /// The XA transaction that has just been committed, with the event that ends it. The caller takes it, and passes its events and then that event before
    /// it continues with the stream.
    /// </summary>
    public (PreparedTransaction Transaction, BinlogEvent End)? Committed { get; set; }

    /// <summary>The GTID of a complete transaction that <see cref="Gtids"/> lacks because it is null. The caller takes it.</summary>
    public string? UntrackedGtid { get; set; }

    private EventWriter Writer => Handler.Writer;

    private long Micros => _commitMicros ?? (_event.Seconds * CivilTime.MicrosPerSecond);

    public ValueTask HandleAsync(in BinlogEvent read, CancellationToken cancellationToken)
    {
        _event = read;
        var reader = new BinlogReader(read.Body.Span);
        switch (read.Type)
        {
            case EventType.XaPrepare when Prepared.Open is { } open:
                if (reader.ReadByte() != 0)
                    Commit(open);
                else
                    Prepare();
                break;
            case var _ when Prepared.Open is { } open && IsPartOfTransaction(read):
                open.IsRead |= read.Type == EventType.TableMap ? IsRead(TableMap.ReadName(ref reader).Name) : IsUnreadableChange(read);
                Prepared.Hold(read);
                break;
            case EventType.TableMap:
                return MapTable(ref reader, cancellationToken);
            case >= EventType.WriteRows and <= EventType.DeleteRows or EventType.PartialUpdateRows:
                ReadRows(ref reader, read.Type - EventType.WriteRows, hasExtraData: true, isCompressed: false);
                break;
            case >= EventType.WriteRowsV1 and <= EventType.DeleteRowsV1:
                ReadRows(ref reader, read.Type - EventType.WriteRowsV1, hasExtraData: false, isCompressed: false);
                break;
            case >= EventType.CompressedWriteRowsV1 and <= EventType.CompressedDeleteRowsV1:
                ReadRows(ref reader, read.Type - EventType.CompressedWriteRowsV1, hasExtraData: false, isCompressed: true);
                break;
            case EventType.Gtid or EventType.AnonymousGtid:
                ReadGtid(ref reader);
                break;
            case EventType.MariaDbGtid:
                var (sequence, domain, flags) = (reader.ReadLittle(8), reader.ReadLittle(4), reader.ReadByte());
                StartGroup(string.Create(CultureInfo.InvariantCulture, $"{domain}-{read.ServerId}-{sequence}"), commitMicros: null);
                if (PreparedTransactions.FindStart(read) is { } xid)
                    Prepared.Start(xid, _groupStart, Gtids);
                else if ((flags & CompletesXa) == 0)
                    Begin();
                _isStandalone = (flags & 1) != 0;
                break;
            case EventType.Xid or EventType.XaPrepare:
                Complete();
                break;
            case EventType.RowsQuery or EventType.AnnotateRows when _includesQueries:
                reader.Take(read.Type == EventType.RowsQuery ? 1 : 0);
                _query = reader.ReadText(reader.Rest.Length);
                break;
            case EventType.Rotate when !_isInGroup:
                Position = read.End;
                break;
            case EventType.FormatDescription:
                File = (read.Start.File, read.Seconds);
                break;
            case EventType.Incident:
                Skip("event.processing.failure.handling.mode", "The binlog has an incident, which means that the server failed to log some changes.");
                break;
            case var _ when read.IsQuery:
                return HandleQueryAsync(cancellationToken);
            case var unknown when !Enum.IsDefined(unknown) && !read.IsIgnorable:
                throw new ConnectException($"The binlog has an event of the unsupported type {(int)unknown} at {read.Start}, such as a tagged GTID.");
        }
        return default;
    }

    /// <summary>Whether an event inside an XA transaction belongs to it, instead of to the log's structure.</summary>
    public static bool IsPartOfTransaction(in BinlogEvent read) =>
        read.Type
            is not (
                EventType.Gtid
                or EventType.AnonymousGtid
                or EventType.MariaDbGtid
                or EventType.Rotate
                or EventType.FormatDescription
                or EventType.Heartbeat
                or EventType.HeartbeatV2
                or EventType.XaPrepare
            );

    /// <summary>Reports that the events of a committed XA transaction are not available.</summary>
    public void OnMissingTransaction(PreparedTransaction transaction) =>
        Skip(
            "event.processing.failure.handling.mode",
            $"The server no longer has the binlog at {transaction.Position}, where a committed XA transaction was prepared."
        );

    private static bool IsUnreadableChange(in BinlogEvent read) =>
        read.IsQuery
            ? LoggedStatement.Parse(read.ReadQuery().Sql, "").Kind == StatementKind.Dml
            : read.Type == EventType.Incident || !Enum.IsDefined(read.Type);

    private void Prepare()
    {
        Prepared.Prepare();
        Complete();
    }

    // The changes belong to the transaction of the commit. A restart before its end finds them in the offset, or reads a one-phase transaction again.
    private void Commit(PreparedTransaction transaction)
    {
        Committed = (transaction with { Events = transaction.IsRead ? transaction.Events : [] }, _event with { Type = EventType.Xid, Body = default });
        _committingXid = transaction.Xid;
        Prepared.Close();
        Begin();
    }

    private void HandleXa(string sql)
    {
        if (PreparedTransactions.FindXid(sql, "XA START ") is { } started)
        {
            Prepared.Start(started, _isInGroup ? _groupStart : _event.Start, Gtids);
            (_isInGroup, _isStandalone) = (true, false);
        }
        else if (PreparedTransactions.FindXid(sql, "XA ROLLBACK ") is { } rolledBack)
        {
            Prepared.Remove(rolledBack);
        }
        else if (PreparedTransactions.FindXid(sql, "XA COMMIT ") is { } committed)
        {
            if (Prepared.Find(committed) is { } transaction)
                Commit(transaction);
            else
                status.Warn(
                    "An XA transaction was prepared before the connector's first position and committed after it. "
                        + "If it changed captured tables, request an incremental snapshot."
                );
        }
    }

    private bool IsRead(TableName name)
    {
        if (_isRead.Count >= MaxTableMaps)
            _isRead.Clear();
        return _isRead.TryGetValue(name, out var isRead) ? isRead : _isRead[name] = config.IsRead(name);
    }

    private void ReadGtid(ref BinlogReader reader)
    {
        const int LogicalClockBytes = 17;
        const int TimestampBytes = 7;
        reader.Take(1);
        var (source, number) = (new Guid(reader.Take(16), bigEndian: true), reader.ReadLittle(8));
        long? micros = null;
        if (reader.Rest.Length >= LogicalClockBytes + TimestampBytes)
        {
            // The high bit means that the original server's time follows.
            reader.Take(LogicalClockBytes);
            micros = reader.ReadLittle(TimestampBytes) is var immediate && immediate >> 55 == 0 ? immediate : reader.ReadLittle(TimestampBytes);
        }
        StartGroup(_event.Type == EventType.Gtid ? string.Create(CultureInfo.InvariantCulture, $"{source}:{number}") : null, micros > 0 ? micros : null);
    }

    private void StartGroup(string? gtid, long? commitMicros)
    {
        // A crash can leave a transaction without its end.
        if (Writer.IsInTransaction)
            Writer.End(null);
        (_isInGroup, _isStandalone, _gtid, _commitMicros, _thread, _query) = (true, true, gtid, commitMicros, null, null);
        _groupStart = _event.Start;
        Prepared.Close();
        status.OnTransaction(Micros);
    }

    private void Begin()
    {
        var id = _gtid ?? string.Create(CultureInfo.InvariantCulture, $"file={_event.Start.File},pos={_event.Start.Offset}");
        (Writer.TransactionId, _isInGroup, _isStandalone) = (id, true, false);
        Writer.Begin(id, Micros / 1000);
    }

    private void Complete()
    {
        if (Writer.IsInTransaction)
            Writer.End(_isStandalone ? null : Micros / 1000);
        if (_gtid is null)
            Gtids = null;
        else if (Gtids is null)
            UntrackedGtid = _gtid;
        else
            Gtids.Add(_gtid);
        if (_committingXid is not null)
            Prepared.Remove(_committingXid);

        // A dump cannot start beyond 32 bits. The file is rotated after such a transaction.
        if (_event.End.Offset <= uint.MaxValue)
            Position = _event.End;
        (_isInGroup, _gtid, _commitMicros, _committingXid) = (false, null, null, null);
        _tablesById.Clear();
        tables.Complete(_event.End);
    }

    private async ValueTask HandleQueryAsync(CancellationToken cancellationToken)
    {
        var (thread, schema, sql) = _event.ReadQuery();
        var statement = LoggedStatement.Parse(sql, schema);
        switch (statement.Kind)
        {
            case StatementKind.Begin when !Writer.IsInTransaction:
                _thread = thread;
                Begin();
                break;
            case StatementKind.Rollback:
                status.Warn("The binlog has a rollback to a savepoint, of changes that were already logged. Their events are not retracted.");
                break;
            case StatementKind.Xa:
                HandleXa(sql);
                break;
            case StatementKind.Dml when statement.Tables.FirstOrDefault(IsKnownTable) is { } table:
                Skip("event.processing.failure.handling.mode", $"A change of {table} was logged as a statement. All sessions must use binlog_format=ROW.");
                break;
            case var _ when statement.IsDdl:
                await HandleDdlAsync(statement, sql, cancellationToken);
                break;
        }
        if (statement.Kind == StatementKind.Commit || _isStandalone || !_isInGroup)
            Complete();

        bool IsKnownTable(TableName table) => config.IsCaptured(table) && tables.Contains(table);
    }

    private async Task HandleDdlAsync(LoggedStatement statement, string sql, CancellationToken cancellationToken)
    {
        var captured = statement.Tables.Where(config.IsCaptured).ToList();
        if (statement.Kind == StatementKind.Truncate)
        {
            if (captured.Count > 0 && await tables.FindForTruncateAsync(captured[0], cancellationToken) is { } truncated)
                Handler.OnChange(new Change(truncated, "t", null, null, Source(truncated.Name.Namespace, truncated.Name.Name, row: 0)));
            return;
        }
        if (statement.Change.RemovesRows && captured.Count > 0)
            status.Warn($"A partition of {captured[0]} was dropped, truncated or exchanged. The binlog has no events for its rows.");

        foreach (var (from, to) in statement.Renames)
        {
            if (config.IsCaptured(to) && !config.IsCaptured(from) && !statement.Renames.Any(other => other.From == to))
                status.Warn($"{from} was renamed to the captured table {to}. Its existing rows have no events. To copy them, request an incremental snapshot.");
        }

        // A restart before this position would read a later catalog, which may no longer establish the columns.
        if (await tables.ApplyAsync(statement with { Seconds = _event.Seconds }, _event.Start, _event.End, cancellationToken))
            Handler.RequestCommit();
        var onlyCaptured = config.Values.GetBoolean("schema.history.internal.store.only.captured.tables.ddl");
        var isPublished = SchemaChanges.IsEnabled && (captured.Count > 0 || (!onlyCaptured && config.IsCaptured(statement.Database)));
        List<object?> changes = [];
        foreach (var name in statement.Tables.Where(name => isPublished && config.IsCaptured(name.Namespace)))
        {
            var table = statement.Kind == StatementKind.Drop ? null : await tables.ReadCurrentAsync(name, cancellationToken);
            changes.Add(SchemaChanges.Describe(statement.Kind.ToString().ToUpperInvariant(), name, table));
        }
        if (isPublished && Writer.CountChange(""))
        {
            var source = Source(statement.Database, statement.Tables.Count > 0 ? string.Join(',', statement.Tables.Select(name => name.Name)) : null, row: 0);
            SchemaChanges.Write(Writer, source, status.Time.GetUtcNow().ToUnixTimeMilliseconds(), statement.Database, sql, changes);
        }
    }

    private ValueTask MapTable(ref BinlogReader reader, CancellationToken cancellationToken)
    {
        var (id, name) = TableMap.ReadName(ref reader);
        if (_tablesById.Count >= MaxTableMaps)
            throw new MalformedBinlogException("a transaction has too many tables");
        MappedTable? table = null;
        if (IsRead(name) && !tables.TryFind(name, reader.Rest, out table))
            return ResolveAsync(id, name, reader.Rest.ToArray(), cancellationToken);
        _tablesById[id] = table;
        return default;
    }

    private async ValueTask ResolveAsync(long id, TableName name, byte[] description, CancellationToken cancellationToken)
    {
        (_tablesById[id], var problem) = await tables.ResolveAsync(name, description, _event.End, cancellationToken);
        if (problem is not null)
            Skip("inconsistent.schema.handling.mode", problem);
    }

    /// <summary>Reads a rows event. The kind is 0 for inserts, 1 for updates and 2 for deletes.</summary>
    private void ReadRows(ref BinlogReader reader, int kind, bool hasExtraData, bool isCompressed)
    {
        var (id, _) = (reader.ReadLittle(6), reader.ReadLittle(2));
        reader.Take(hasExtraData ? reader.ReadLittle(2) - 2 : 0);
        if (!_tablesById.TryGetValue(id, out var table))
            throw new MalformedBinlogException($"the rows at {_event.Start} have no table map");
        if (table is null)
            return;
        var (schema, count) = (table.Schema, table.Decoder.ColumnCount);
        if (reader.ReadPacked() != count)
            throw new MalformedBinlogException($"the rows at {_event.Start} do not match their table map");
        if (_event.Type == EventType.PartialUpdateRows || !HasAllColumns(ref reader, count) || (kind == 1 && !HasAllColumns(ref reader, count)))
        {
            const string Remedy = "All sessions must use binlog_row_image=FULL and binlog_row_value_options=''.";
            Skip("event.processing.failure.handling.mode", $"A change of {schema.Name} was logged without some of its values. {Remedy}");
            return;
        }

        var rows = new BinlogReader(isCompressed ? BinlogEvent.Inflate(reader.Rest) : reader.Rest);
        var operation =
            kind == 0 ? "c"
            : kind == 1 ? "u"
            : "d";
        for (var row = 0; !rows.Rest.IsEmpty; row++)
        {
            var before = kind == 0 ? null : schema.Convert(table.Decoder.Read(ref rows));
            var after = kind == 2 ? null : schema.Convert(table.Decoder.Read(ref rows));
            Handler.OnChange(new Change(schema, operation, before, after, Source(schema.Name.Namespace, schema.Name.Name, row)));
        }
    }

    private static bool HasAllColumns(ref BinlogReader reader, int count)
    {
        var present = reader.Take((count + 7) / 8);
        for (var i = 0; i < count; i++)
            if (!RowDecoder.IsSet(present, i))
                return false;
        return true;
    }

    /// <summary>Fails the task because changes cannot be captured, unless the setting allows skipping them.</summary>
    private void Skip(string setting, string problem)
    {
        if (config.Choice(setting) == "fail")
        {
            throw new ConnectException(
                $"{problem} The position is {_event.Start}. To continue, reset the connector's offsets for a new snapshot, "
                    + $"or set {setting}=warn to skip these changes, and then request an incremental snapshot."
            );
        }
        status.Warn($"{problem} Skipped these changes because of {setting}.");
        status.Skip($"The changes of a binlog event cannot be captured, and {setting} allows skipping them.");
    }

    private Struct Source(string schema, string? table, int row) =>
        EventSchemas.Source(config, Micros, null, schema, null, table, _event.ServerId, _gtid, _event.Start.File, _event.Start.Offset, row, _thread, _query);
}
