using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Cdc.MySql.Ddl;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Turns binlog events into changes, and tracks the position after the last complete transaction. Not thread-safe.</summary>
internal sealed class BinlogDecoder(BinlogTables tables, CdcConfig config, CaptureStatus status)
{
    private const int MaxTableMaps = 100_000;
    private const int CompletesXa = 128;
    private const string ProcessingKey = "event.processing.failure.handling.mode";
    private const string SkipUnparseableKey = "schema.history.internal.skip.unparseable.ddl";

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

    public IChangeHandler Handler => tables.Handler;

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
                Skip(ProcessingKey, "The binlog has an incident, which means that the server failed to log some changes.");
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
        Skip(ProcessingKey, $"The server no longer has the binlog at {transaction.Position}, where a committed XA transaction was prepared.");

    private bool IsUnreadableChange(in BinlogEvent read) =>
        read.IsQuery ? LoggedStatement.Read(read, tables.Dialect).Kind == StatementKind.Dml : read.Type == EventType.Incident || !Enum.IsDefined(read.Type);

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

    public bool IsRead(TableName name)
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
        var statement = LoggedStatement.Read(_event, tables.Dialect);
        switch (statement.Kind)
        {
            case StatementKind.Begin when !Writer.IsInTransaction:
                _thread = _event.ReadQuery().Thread;
                Begin();
                break;
            case StatementKind.Xa:
                HandleXa(statement.Sql);
                break;
            case StatementKind.Dml when statement.Tables.Where(IsKnownTable).ToArray() is [var table, ..] changed:
                Skip(ProcessingKey, $"A change of {table} was logged as a statement. All sessions must use binlog_format=ROW.", changed);
                break;
            case var _ when statement.IsDdl:
                await HandleDdlAsync(statement, cancellationToken);
                break;
        }
        if (statement.Kind == StatementKind.Commit || _isStandalone || !_isInGroup)
            Complete();

        bool IsKnownTable(TableName table) => config.IsCaptured(table) && tables.Contains(table);
    }

    private async Task HandleDdlAsync(LoggedStatement statement, CancellationToken cancellationToken)
    {
        var captured = statement.Tables.Where(config.IsCaptured).ToList();
        if (statement.Kind == StatementKind.Truncate)
        {
            if (captured is [var name])
                Handler.OnChange(new Change(tables.FindForTruncate(name), "t", null, null, Source(name.Namespace, name.Name, row: 0)));
            return;
        }
        if (statement.Problem is { } problem && statement.Tables.FirstOrDefault(IsRead) is { } unparsed)
            OnUnknownSyntax(unparsed, problem);
        await tables.ApplyAsync(statement, _event.Start, _event.End, cancellationToken);
        var onlyCaptured = config.Values.GetBoolean("schema.history.internal.store.only.captured.tables.ddl");
        var isPublished = SchemaChanges.IsEnabled && (captured.Count > 0 || (!onlyCaptured && config.IsCaptured(statement.Database)));
        if (!isPublished || !Writer.CountChange(""))
            return;
        List<object?> changes =
        [
            .. from name in statement.Tables
            where config.IsCaptured(name.Namespace)
            select SchemaChanges.Describe(statement.Kind.ToString().ToUpperInvariant(), name, tables.Describe(name)),
        ];
        var source = Source(statement.Database, statement.Tables.Count > 0 ? string.Join(',', statement.Tables.Select(name => name.Name)) : null, row: 0);
        SchemaChanges.Write(Writer, source, status.Time.GetUtcNow().ToUnixTimeMilliseconds(), statement.Database, statement.Sql, changes);
    }

    private void OnUnknownSyntax(TableName table, string reason)
    {
        var problem = $"Failed to parse the statement on {table} at {_event.Start}, because {reason}.";
        if (!tables.LogsNames && !config.Values.GetBoolean(SkipUnparseableKey))
            throw new ConnectException($"{problem} To continue with the catalog's definition of the table, set {SkipUnparseableKey}=true.");
        status.Warn($"{problem} Its columns now come from the binlog's metadata, or from the catalog if no later statement changes them.");
    }

    private ValueTask MapTable(ref BinlogReader reader, CancellationToken cancellationToken)
    {
        var (id, name) = TableMap.ReadName(ref reader);
        if (_tablesById.Count >= MaxTableMaps)
            throw new MalformedBinlogException("a transaction has too many tables");
        (MappedTable? table, string? problem) = (null, null);
        if (IsRead(name) && !tables.TryFind(name, reader.Rest, out table, out problem))
            return ResolveAsync(id, name, reader.Rest.ToArray(), cancellationToken);
        Map(id, name, table, problem);
        return default;
    }

    private async ValueTask ResolveAsync(long id, TableName name, byte[] description, CancellationToken cancellationToken)
    {
        var (table, problem) = await tables.ResolveAsync(name, description, _event.End, cancellationToken);
        Map(id, name, table, problem);
    }

    private void Map(long id, TableName name, MappedTable? table, string? problem)
    {
        _tablesById[id] = table;
        if (problem is not null)
            Skip("inconsistent.schema.handling.mode", problem, name);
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
        var first = reader.Take((count + 7) / 8);
        var last = kind == 1 ? reader.Take(first.Length) : first;
        var isFull = HasAllColumns(first, count) && HasAllColumns(last, count);
        if ((!isFull || _event.Type == EventType.PartialUpdateRows) && FindMissingValues(table, first, last) is { } problem)
        {
            Skip(ProcessingKey, problem, schema.Name);
            return;
        }

        if (kind != 2)
            tables.Definitions.OnRowWritten(schema.Name);
        var rows = new BinlogReader(isCompressed ? BinlogEvent.Inflate(reader.Rest) : reader.Rest);
        var operation =
            kind == 0 ? "c"
            : kind == 1 ? "u"
            : "d";
        for (var row = 0; !rows.Rest.IsEmpty; row++)
        {
            var before = kind == 0 ? null : schema.Convert(isFull ? table.Decoder.Read(ref rows) : table.Decoder.Read(ref rows, first));
            var after = kind == 2 ? null : schema.Convert(isFull ? table.Decoder.Read(ref rows) : table.Decoder.Read(ref rows, last));
            Handler.OnChange(new Change(schema, operation, before, after, Source(schema.Name.Namespace, schema.Name.Name, row)));
        }
    }

    // MariaDB 11.8 omits generated columns from updates and deletes, whatever binlog_row_image is.
    private string? FindMissingValues(MappedTable table, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        var (schema, isPartial) = (table.Schema, _event.Type == EventType.PartialUpdateRows);
        for (var i = 0; i < table.Decoder.ColumnCount && !isPartial; i++)
            isPartial = !(RowDecoder.IsSet(first, i) && RowDecoder.IsSet(last, i)) && !(tables.Dialect.IsMariaDb && table.Decoder.IsGenerated(i));
        if (isPartial)
        {
            return $"A change of {schema.Name} was logged without some of its values. "
                + "All sessions must use binlog_row_image=FULL and binlog_row_value_options=''.";
        }
        for (var i = 0; i < schema.Definition.Columns.Count; i++)
        {
            if ((RowDecoder.IsSet(first, i) && RowDecoder.IsSet(last, i)) || !schema.IsNeeded(i))
                continue;
            var problem = $"The server does not log the generated column {schema.Name}.{schema.Definition.Columns[i].Name} in updates and deletes";
            if (schema.KeyColumns.Contains(i))
                return $"{problem}, but it is a part of the record key. Choose other key columns with message.key.columns.";
            status.Warn($"{problem}, so their events have null for it. Add it to column.exclude.list, and compute it in the sink.");
        }
        return null;
    }

    public static bool HasAllColumns(ReadOnlySpan<byte> present, int count)
    {
        for (var i = 0; i < count; i++)
            if (!RowDecoder.IsSet(present, i))
                return false;
        return true;
    }

    /// <summary>Fails the task because changes cannot be captured, unless the setting allows skipping them. No table means any table.</summary>
    private void Skip(string setting, string problem, params TableName[] affected)
    {
        if (config.Choice(setting) == "fail")
        {
            throw new ConnectException(
                $"{problem} The position is {_event.Start}. To skip these changes, set {setting}=warn. The status then lists the tables that must be "
                    + "copied again. Alternatively, empty the sink tables and reset the connector's offsets."
            );
        }
        foreach (var table in affected.Length > 0 ? affected : [StaleTables.AllTables])
            Handler.ReportStale(table, Staleness.Rows, "some of its changes were skipped");
        status.Warn($"{problem} Skipped these changes because of {setting}.");
        status.Discard($"The changes of a binlog event cannot be captured, and {setting} allows skipping them.");
    }

    private Struct Source(string schema, string? table, int row) =>
        EventSchemas.Source(config, Micros, null, schema, null, table, _event.ServerId, _gtid, _event.Start.File, _event.Start.Offset, row, _thread, _query);
}
