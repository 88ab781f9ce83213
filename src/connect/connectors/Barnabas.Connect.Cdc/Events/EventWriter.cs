using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Cdc.Events;

/// <summary>A change of one row, with converted values, or the truncation of a table.</summary>
/// <param name="Table">The table.</param>
/// <param name="Operation"><c>c</c>, <c>u</c>, <c>d</c> or <c>t</c>.</param>
/// <param name="Before">The old row, or null.</param>
/// <param name="After">The new row, or null.</param>
/// <param name="Source">The event's <c>source</c>.</param>
internal readonly record struct Change(TableSchema Table, string Operation, object?[]? Before, object?[]? After, Struct Source);

/// <summary>
/// Turns changes into records, and tracks the open transaction. The log can be resumed only at the start of a transaction, so the offset counts the
/// transaction's handled changes, which are skipped when it is read again. The counts are per table, so that they remain valid if the filters change.
/// Does no I/O. Not thread-safe.
/// </summary>
internal sealed class EventWriter
{
    private const string TransactionKey = "resume_transaction";
    private const string HandledPrefix = "resume_changes_";

    private readonly CdcConfig _config;
    private readonly TimeProvider _time;
    private readonly ConnectHeaders _headers;
    private readonly bool _writesTombstones;
    private readonly bool _skipsUnchanged;
    private readonly Dictionary<string, TableCounts> _tables = [];
    private StoredOffset? _resumed;
    private TableSchema? _lastTable;
    private string? _transaction;
    private long _events;

    /// <param name="config">The configuration.</param>
    /// <param name="offset">The offset at which the log is resumed, or null.</param>
    /// <param name="headers">The headers of change events.</param>
    /// <param name="time">The clock.</param>
    public EventWriter(CdcConfig config, StoredOffset? offset, ConnectHeaders headers, TimeProvider time)
    {
        (_config, _headers, _time, Topics) = (config, headers, time, new(config));
        _resumed = offset?.Text(TransactionKey) is null ? null : offset;
        WritesTransactions = config.Values.GetBoolean("provide.transaction.metadata");
        _writesTombstones = config.Values.GetBoolean("tombstones.on.delete");
        _skipsUnchanged = config.Values.GetBoolean("skip.messages.without.change");
    }

    /// <summary>The records that have not been taken yet.</summary>
    public List<SourceRecord> Records { get; private set; } = [];

    /// <summary>Counts a change that a setting omits.</summary>
    public Action<string> Skip { get; init; } = _ => { };

    /// <inheritdoc cref="SourceTaskContext.Truncations"/>
    public ITruncationRouter? Router { get; init; }

    public required RecordKeys Keys { get; init; }

    public TopicOwners Topics { get; }

    public bool WritesTransactions { get; }

    public bool IsInTransaction => _transaction is not null;

    /// <summary>The transaction ID in the next change events, or null if they belong to no transaction.</summary>
    public string? TransactionId { get; set; }

    private bool IsResumed => _transaction is not null && _resumed?.Text(TransactionKey) == _transaction;

    public List<SourceRecord> TakeRecords()
    {
        (var records, Records) = (Records, new List<SourceRecord>(Records.Count + 1));
        return records;
    }

    /// <summary>Starts a transaction.</summary>
    /// <param name="identity">A text that identifies the transaction when it is read again.</param>
    /// <param name="timestampMs">The transaction's time.</param>
    public void Begin(string identity, long timestampMs)
    {
        (_transaction, _events) = (identity, 0);
        _tables.Clear();
        if (!IsResumed)
            WriteBoundary("BEGIN", null, null, timestampMs);
    }

    /// <summary>Ends the transaction. A null time omits the END event.</summary>
    public void End(long? timestampMs)
    {
        if (timestampMs is { } time && WritesTransactions)
        {
            var tables = _tables.Where(table => table.Value.Events > 0).OrderBy(table => table.Key, StringComparer.Ordinal);
            WriteBoundary("END", _events, [.. tables.Select(table => new Struct(EventSchemas.TableCount, [table.Key, table.Value.Events]))], time);
        }
        if (IsResumed)
            _resumed = null;
        (_transaction, TransactionId) = (null, null);
    }

    /// <summary>Counts a change of the open transaction. Returns false if an earlier session has already handled it.</summary>
    public bool CountChange(string table) => _transaction is null || ++CountsOf(table).Changes > (IsResumed ? _resumed!.Number(HandledPrefix + table) ?? 0 : 0);

    /// <summary>Writes the events of a change. If it is not new, they are only counted.</summary>
    public void Write(in Change change, bool isNew)
    {
        var (table, operation, before, after, source) = change;
        if (_config.SkippedOperations.Contains(operation, StringComparison.Ordinal))
        {
            if (isNew)
                Skip("The operation of a change is listed in skipped.operations.");
            return;
        }
        var firstRecord = Records.Count;
        if (operation == "u" && before is not null && table.ChangesKey(before, after!))
        {
            var (oldKey, newKey) = (Keys.Of(table, before), Keys.Of(table, after!));
            WriteDelete(table, before, source, new([new("__debezium.newkey", newKey?.Schema ?? table.KeySchema, newKey), .. _headers]));
            WriteEvent(table, "c", null, after, source, new([new("__debezium.oldkey", oldKey?.Schema ?? table.KeySchema, oldKey), .. _headers]));
        }
        else if (operation == "d")
        {
            WriteDelete(table, before!, source, _headers);
        }
        else if (!_skipsUnchanged || before is null || table.ChangesValue(before, after!))
        {
            WriteEvent(table, operation, before, after, source, _headers);
        }
        else if (isNew)
        {
            Skip("An update changes no captured column, and skip.messages.without.change is true.");
        }
        if (!isNew)
            Records.RemoveRange(firstRecord, Records.Count - firstRecord);
    }

    /// <summary>Writes a row of a snapshot.</summary>
    public void WriteRead(TableSchema table, object?[] row, Struct source, ConnectHeaders? headers = null) =>
        WriteEvent(table, "r", null, row, source, headers ?? _headers);

    /// <summary>Returns the headers of the rows of a copy that starts at its table's first row.</summary>
    public ConnectHeaders HeadersOfCopy(long startedMs) => TableCopies.Mark(_headers, startedMs);

    /// <summary>Writes a truncate event. If it is not new, it is only counted.</summary>
    /// <returns>Null if every replica applies the truncation or reports that it differs, and otherwise a clause that explains why not.</returns>
    public string? WriteTruncate(TableSchema table, Struct source, bool isNew)
    {
        if (_config.SkippedOperations.Contains('t', StringComparison.Ordinal))
            return Omit("skipped.operations omits truncate events");
        var route = RouteTruncate(table, source);

        // Consumers expect an event that a transform has distorted only if the user has asked for truncate events.
        if (route.Fails || (!route.IsRecognizable && !_config.Values.IsGiven("skipped.operations")))
            return Omit(route.Obstacle!);
        WriteEvent(table, "t", null, null, source, route.Obstacle is { } obstacle ? Truncations.WithObstacle(_headers, obstacle) : _headers);
        if (!isNew)
            Records.RemoveAt(Records.Count - 1);
        return route.IsRecognizable ? null : route.Obstacle;

        string Omit(string reason)
        {
            if (isNew)
                Skip($"A truncation has no event, because {reason}.");
            return reason;
        }
    }

    /// <summary>Finds out what the connector's transforms would do with a table's truncate event.</summary>
    public TruncationRoute RouteTruncate(TableSchema table, Struct source) => Route(table, source, Topics.Claimed);

    /// <summary>Returns the topic of a table's rows after the transforms; null if it varies, or is meant to be shared with other connectors.</summary>
    public string? FindOwnTopic(TableSchema table, Struct source) =>
        Route(table, source, []) is not ({ IsOutbox: true } or { IsRecognizable: true, Obstacle: not null } or { Topic: "" }) and var route
            ? route.Topic
            : null;

    /// <summary>Returns a clause that explains why the records of a topic are not ordered, or null if they are.</summary>
    /// <exception cref="RetriableException">Kafka did not return the topic's partitions.</exception>
    public async Task<string?> FindOrderObstacleAsync(string topic, CancellationToken cancellationToken) =>
        Router is not null && await Router.CountPartitionsAsync(topic, cancellationToken) > 1 ? $"the topic {topic} has several partitions" : null;

    public void WriteHeartbeat() =>
        Write(
            _config.HeartbeatTopic,
            new Struct(EventSchemas.HeartbeatKey, [_config.Prefix]),
            new Struct(EventSchemas.HeartbeatValue, [_time.GetUtcNow().ToUnixTimeMilliseconds()]),
            ConnectHeaders.Empty
        );

    /// <summary>Writes another kind of event, such as a schema change.</summary>
    public void Write(string topic, Struct? key, Struct? value, ConnectHeaders? headers = null, int? partition = null) =>
        Records.Add(
            new SourceRecord
            {
                Topic = topic,
                Partition = partition,
                KeySchema = key?.Schema,
                Key = key,
                ValueSchema = value?.Schema,
                Value = value,
                Headers = headers ?? _headers,
            }
        );

    /// <summary>Counts an event of the open transaction, and returns its <c>transaction</c> field.</summary>
    public Struct? NextTransactionField(string table) =>
        WritesTransactions && TransactionId is not null ? new Struct(EventSchemas.Transaction, [TransactionId, ++_events, ++CountsOf(table).Events]) : null;

    /// <summary>Adds the key schemas and the position within the open transaction to an offset.</summary>
    public void Save(Dictionary<string, object?> offset)
    {
        Keys.Save(offset);
        if (_resumed is not null && (_transaction is null || IsResumed))
        {
            foreach (var (key, value) in _resumed.Fields.Where(field => field.Key.StartsWith("resume_", StringComparison.Ordinal)))
                offset[key] = value;
        }
        if (_transaction is null)
            return;
        offset[TransactionKey] = _transaction;
        foreach (var (table, counts) in _tables)
            offset[HandledPrefix + table] = Math.Max(counts.Changes, offset.GetValueOrDefault(HandledPrefix + table) as long? ?? 0);
    }

    private TableCounts CountsOf(string table) => _tables.TryGetValue(table, out var counts) ? counts : _tables[table] = new();

    private void WriteDelete(TableSchema table, object?[] row, Struct source, ConnectHeaders headers)
    {
        WriteEvent(table, "d", row, null, source, headers);
        if (_writesTombstones)
            Write(table.Topic, Keys.Of(table, row), null, headers);
    }

    private void WriteEvent(TableSchema table, string operation, object?[]? before, object?[]? after, Struct source, ConnectHeaders headers)
    {
        if (table != _lastTable)
            Topics.Claim(table.Name, table.Topic);
        _lastTable = table;
        var nanos = (_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var (old, current) = (before is null ? null : table.Value(before), after is null ? null : table.Value(after));
        var transaction = operation == "r" ? null : NextTransactionField(table.Name.ToString());
        var envelope = table.Envelope([old, current, source, transaction, operation, nanos / 1_000_000, nanos / 1000, nanos]);
        headers = after is null ? headers : table.DescribeUnavailable(after, headers);
        Write(table.Topic, (after ?? before) is { } row ? Keys.Of(table, row) : null, envelope, headers);
    }

    private void WriteBoundary(string status, long? events, List<object?>? tables, long timestampMs)
    {
        if (!WritesTransactions)
            return;
        var value = new Struct(EventSchemas.TransactionValue, [status, TransactionId, events, tables, timestampMs]);
        Write(_config.TransactionTopic, new Struct(EventSchemas.TransactionKey, [TransactionId]), value, ConnectHeaders.Empty);
    }

    private sealed class TableCounts
    {
        public long Changes { get; set; }

        public long Events { get; set; }
    }

    private TruncationRoute Route(TableSchema table, Struct source, IEnumerable<string> topics)
    {
        var record = new SourceRecord
        {
            Topic = table.Topic,
            ValueSchema = table.EnvelopeSchema,
            Value = new Struct(table.EnvelopeSchema, [null, null, source, null, "t", 0L, 0L, 0L]),
            Headers = _headers,
        };
        return Router?.Route(record, topics) ?? new(table.Topic);
    }
}
