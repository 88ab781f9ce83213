namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Turns pgoutput's messages into changes, and tracks the position after the last complete transaction. Not thread-safe.</summary>
internal sealed class PgOutputDecoder(PostgreSqlDatabase database, CdcConfig config, CaptureStatus status)
{
    private const string KeylessDelete = "a delete event has no key, so a sink that fails on it needs errors.tolerance=all until it has caught up";

    private readonly Dictionary<uint, StreamedTable> _relations = [];
    private readonly LogicalMessages _logicalMessages = new(config);
    private readonly UnchangedValues _unchanged = new(database, config, status);
    private readonly DeferredKeys _deferredKeys = new();
    private readonly string _databaseName = config.Values.GetString("database.dbname");
    private (long Transaction, long Lsn, long Changes)? _debeziumPosition;
    private (string Name, long Lsn)? _origin;
    private Relation? _justDefined;
    private long _lastCommit;
    private long _transaction;
    private long _commitMicros;
    private long _lsn;

    public IChangeHandler Handler { get; set; } = null!;

    /// <summary>Every transaction that committed before this position has been handled.</summary>
    public long Position { get; set; }

    private EventWriter Writer => Handler.Writer;

    /// <summary>Reads the position within a transaction from an offset of Debezium.</summary>
    public void Resume(StoredOffset offset)
    {
        if (!offset.IsOwn && offset.Text("messageType") is "INSERT" or "UPDATE" or "DELETE" or "TRUNCATE" && offset.Number("txId") is { } transaction)
            _debeziumPosition = (unchecked((uint)transaction), offset.Number("lsn_proc") ?? 0, offset.Number("lsn_events_processed") ?? 1);
    }

    /// <summary>Uses Debezium's field names, so that Debezium can continue from the offset too.</summary>
    public void Save(Dictionary<string, object?> offset)
    {
        offset["lsn"] = offset["lsn_proc"] = offset["lsn_commit"] = Position;
        (offset["messageType"], offset["ts_usec"]) = ("COMMIT", _commitMicros);
    }

    public Struct SnapshotSource(TableName table, string phase, long micros) =>
        EventSchemas.Source(
            config,
            micros,
            phase,
            _databaseName,
            $"[null,\"{Position}\"]",
            table.Namespace,
            table.Name,
            _transaction,
            Position,
            null,
            null,
            null
        );

    public ValueTask HandleAsync(ReadOnlyMemory<byte> message, long lsn, CancellationToken cancellationToken)
    {
        var reader = new PgOutputReader(message.Span);
        (var justDefined, _justDefined) = (_justDefined, null);
        _lsn = lsn == 0 ? _lsn : lsn;
        switch ((char)reader.ReadByte())
        {
            case 'B':
                (var commitLsn, _commitMicros, _transaction, _origin) = (reader.ReadInt64(), reader.ReadTime(), reader.ReadUInt32(), null);
                database.OnStreamed((uint)_transaction);
                status.OnTransaction(_commitMicros);
                _deferredKeys.OnTransaction();
                UpdateTransactionId();
                Writer.Begin(ReplicationSlot.ToLsn(commitLsn).ToString(), _commitMicros / 1000);
                break;
            case 'C':
                (_, _, _lastCommit) = (reader.ReadByte(), reader.ReadInt64(), reader.ReadInt64());
                UpdateTransactionId();
                Writer.End(_commitMicros / 1000);
                Position = Math.Max(Position, _lastCommit);
                break;
            case 'O':
                var originLsn = reader.ReadInt64();
                _origin = (reader.ReadName(), originLsn);
                break;
            case 'R':
                _justDefined = reader.ReadRelation();
                _relations[_justDefined.Id] = new(_justDefined, config.IsRead(_justDefined.Name) && _justDefined.Name.Name != "spatial_ref_sys");
                break;
            case 'I' or 'U' or 'D':
                return HandleRow(message, justDefined, cancellationToken);
            case 'T':
                var (count, _) = (reader.ReadUInt32(), reader.ReadByte());
                List<StreamedTable> truncated = [];
                while (count-- > 0)
                    truncated.Add(RelationOf(reader.ReadUInt32()));
                return TruncateAsync(truncated.FindAll(table => table.IsRead), cancellationToken);
            case 'M':
                HandleLogicalMessage(ref reader);
                break;
            case not 'Y' and var other:
                throw new ConnectException($"The server sent the unknown pgoutput message '{other}'.");
        }
        return default;
    }

    private static bool LacksKey(Relation relation, TableSchema table)
    {
        for (var i = 0; i < table.KeyColumns.Count; i++)
            if (!relation.Columns[table.KeyColumns[i]].IsIdentity)
                return true;
        return false;
    }

    private StreamedTable RelationOf(uint id) =>
        _relations.TryGetValue(id, out var known) ? known : throw new ConnectException($"The server sent a change of the undefined relation {id}.");

    private bool IsOutdated(StreamedTable streamed) => streamed.IsOutdated((uint)_transaction, database.History.Version);

    private async ValueTask TruncateAsync(List<StreamedTable> tables, CancellationToken cancellationToken)
    {
        foreach (var streamed in tables)
        {
            if (IsOutdated(streamed))
                await DefineAsync(streamed, cancellationToken);
            database.History.OnTruncated(streamed.Relation.Id, (uint)_transaction);
            Emit(streamed.Schema!, "t", null, null);
        }
    }

    private async ValueTask DefineAsync(StreamedTable streamed, CancellationToken cancellationToken)
    {
        // After a timeout, the definition only lacks the newest defaults and constraints.
        await database.AwaitVisibilityAsync(cancellationToken);
        var relation = streamed.Relation;
        var (definition, validUntil) = await database.Catalog.ReadAsync(relation, (uint)_transaction, streamed.Labels, cancellationToken);
        var table = new TableSchema(definition, config, status);
        streamed.Define(table, validUntil, database.History.Version);
        if (table.KeySchema is null && relation.Identity == 'f' && !await database.Catalog.IsKnownAsync(relation.Id, cancellationToken))
            status.Warn($"Events of {relation.Name} have no key, because it was created and dropped before the task could read its definition.");
        if (relation.Columns.Any(column => column.IsIdentity) && LacksKey(relation, table))
        {
            status.Warn(
                $"Delete events of {relation.Name} have no key, because its replica identity lacks key columns. "
                    + $"An update of the key leaves the old row in sinks. Run: ALTER TABLE {PostgreSqlText.Identifier(relation.Name)} REPLICA IDENTITY FULL;"
            );
        }
    }

    private async ValueTask DefineAndHandleRowAsync(
        StreamedTable streamed,
        ReadOnlyMemory<byte> message,
        Relation? justDefined,
        CancellationToken cancellationToken
    )
    {
        await DefineAsync(streamed, cancellationToken);
        await HandleRow(message, justDefined, cancellationToken);
    }

    // A Relation message of the changed table, or of its partition, directly precedes the first row that it describes.
    private ValueTask HandleRow(ReadOnlyMemory<byte> message, Relation? justDefined, CancellationToken cancellationToken)
    {
        var reader = new PgOutputReader(message.Span);
        var (kind, streamed) = ((char)reader.ReadByte(), RelationOf(reader.ReadUInt32()));
        if (justDefined is not null && database.History.Find(streamed.Relation.Id) is { } known && known.Name != streamed.Relation.Name)
            Handler.ReportStale(known.Name, Staleness.Dropped, $"it was renamed to {streamed.Relation.Name}");
        if (!streamed.IsRead)
            return default;
        if (IsOutdated(streamed))
            return DefineAndHandleRowAsync(streamed, message, justDefined, cancellationToken);
        var (relation, table) = (streamed.Relation, streamed.Schema!);
        if (justDefined is not null && table.IsCaptured)
            database.History.Observe(streamed, justDefined);
        var oldKind = (char)reader.ReadByte();
        var before = oldKind == 'N' ? null : reader.ReadTuple(table);
        for (var i = 0; oldKind == 'K' && i < before!.Length; i++)
            before[i] = relation.Columns[i].IsIdentity ? before[i] : MissingValue.NotLogged;
        if (before is not null && kind != 'D')
            reader.ReadByte();
        var after = kind == 'D' ? null : reader.ReadTuple(table);
        var rawKey = after is null ? null : UnchangedValues.FindKey(table, before, after);
        if ((before is not null && streamed.AddLabels(table.Convert(before))) || (after is not null && streamed.AddLabels(table.Convert(after))))
            return DefineAndHandleRowAsync(streamed, message, null, cancellationToken);
        if (kind == 'D' && oldKind == 'K' && LacksKey(relation, table) && !config.SkippedOperations.Contains('d', StringComparison.Ordinal))
            Handler.ReportStale(table.Name, Staleness.Rows, KeylessDelete);
        if (rawKey is not null && _unchanged.Complete(table, before, after!) is { Count: > 0 } unavailable)
            return ReselectAsync(table, before, after!, unavailable, rawKey, cancellationToken);
        Emit(
            table,
            kind == 'I' ? "c"
                : kind == 'U' ? "u"
                : "d",
            before,
            after
        );
        return default;
    }

    private async ValueTask ReselectAsync(
        TableSchema table,
        object?[]? before,
        object?[] after,
        List<int> unavailable,
        string?[] key,
        CancellationToken cancellationToken
    )
    {
        await _unchanged.ReadAsync(table, after, unavailable, key, cancellationToken);
        Emit(table, "u", before, after);
    }

    private void HandleLogicalMessage(ref PgOutputReader reader)
    {
        var (isTransactional, _, prefix) = (reader.ReadByte() == 1, reader.ReadInt64(), reader.ReadName());
        if (isTransactional)
            UpdateTransactionId();
        else
            (Position, _commitMicros) = (Math.Max(Position, _lsn), EventSchemas.ToMicros(status.Time.GetUtcNow()));
        _logicalMessages.Write(Writer, prefix, reader.ReadBytes(), Source(new TableName("", "")), _commitMicros / 1000);
    }

    private void Emit(TableSchema table, string operation, object?[]? before, object?[]? after)
    {
        if (table.IsKeyDeferrable && _deferredKeys.Collides(table, before, after))
            Handler.ReportStale(table.Name, Staleness.Values, "a transaction moved a deferrable key to another row");
        UpdateTransactionId();
        Handler.OnChange(new Change(table, operation, before, after, Source(table.Name)), IsWrittenByDebezium(isSingleRecord: before is null));
    }

    // Rows can share a position, and Debezium may have stopped between the records of its last change.
    private bool IsWrittenByDebezium(bool isSingleRecord)
    {
        if (_debeziumPosition is not var (transaction, lsn, changes) || transaction != _transaction || _lsn > lsn)
            return false;
        if (_lsn == lsn)
            _debeziumPosition = (transaction, lsn, changes - 1);
        return _lsn < lsn || (changes > 0 && isSingleRecord);
    }

    private void UpdateTransactionId() => Writer.TransactionId = Writer.WritesTransactions ? $"{_transaction}:{_lsn}" : null;

    private Struct Source(TableName table)
    {
        var sequence = _lastCommit == 0 ? $"[null,\"{_lsn}\"]" : $"[\"{_lastCommit}\",\"{_lsn}\"]";
        long? transaction = Writer.IsInTransaction ? _transaction : null;
        return EventSchemas.Source(
            config,
            _commitMicros,
            null,
            _databaseName,
            sequence,
            table.Namespace,
            table.Name,
            transaction,
            _lsn,
            null,
            _origin?.Name,
            _origin?.Lsn
        );
    }
}
