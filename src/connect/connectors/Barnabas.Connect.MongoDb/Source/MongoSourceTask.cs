using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Threading;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Copies the existing documents if configured, and then reads the change stream. All records of a poll carry the position after that poll.</summary>
internal sealed class MongoSourceTask : SourceTask
{
    private static readonly TimeSpan IdleOffsetInterval = TimeSpan.FromSeconds(10);

    private SourceTaskContext _context = null!;
    private SourceConfig _config = null!;
    private Dictionary<string, object?> _partition = null!;
    private MongoConnection? _connection;
    private FailoverWatchdog? _watchdog;
    private CommitPointMonitor? _commits;
    private ChangeStreamReader? _stream;
    private CollectionCopier? _copier;
    private List<SourceRecord> _startOffsets = [];
    private SourcePosition? _sent;
    private long _sentAt;
    private long? _heartbeatAt;

    public override IReadOnlyList<SourceRecord> StartOffsets => _startOffsets;

    // A restart without an offset would choose a later "now". A configured start time can be used again.
    private bool NeedsStartOffset => _sent is null && _config.StartTime is null;

    public override DefectHandling? FindDefectHandling(IReadOnlyDictionary<string, string> configs)
    {
        var values = SourceKeys.All.Parse(configs);
        return values.ToleratesErrors() ? new(values.GetString("mongo.errors.deadletterqueue.topic.name") is { Length: > 0 } topic ? topic : null) : null;
    }

    public override async Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        (_context, _config) = (context, new SourceConfig(configs));
        _partition = new() { ["ns"] = _config.PartitionName };
        var offset = (await context.Offsets.ReadAsync([_partition], cancellationToken))[0] ?? await FindEarlierOffsetAsync(cancellationToken);
        if (offset is null)
            MongoLogMessages.NoOffset(context.Logger, _config.PartitionName, _config.StartupMode);
        (_sent, _sentAt) = (offset is null ? null : SourcePosition.Parse(offset), context.Time.GetTimestamp());
        _connection = new MongoConnection(_config.Connection, context.Time, context.Logger);
        _watchdog = new FailoverWatchdog(_connection, context.Time, usesReadPreference: true);
        _commits = new CommitPointMonitor(_connection, context.Time, context.Logger);
        _stream = new ChangeStreamReader(_connection, _config, _sent?.Token, context.Logger) { Skip = context.Discard, LastEvent = _sent?.LastEvent };
        if (_config.StartupMode == "copy_existing" && _sent is not { Copy: null })
            _copier = new CollectionCopier(_connection, _config, _sent?.Copy, context.Logger);
        else if (offset?.ContainsKey("copy") == true)
            MongoLogMessages.CopyAbandoned(context.Logger, _config.StartupMode);
        if (!NeedsStartOffset)
            return;

        // The worker commits this position before it reports the task as running, so every change after that is published even after a crash.
        try
        {
            _startOffsets = await ReadAsync(cancellationToken);
        }
        catch (RetriableException error)
        {
            context.WaitsFor(error.Message);
        }
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        var reading = ReadAsync(cancellationToken);
        while (!await reading.CompletesWithinAsync(CommitPointMonitor.Interval, _context.Time))
        {
            if (await _commits!.CheckAsync(cancellationToken) is { } stall)
                _context.WaitsFor(stall);
        }

        var records = await reading;
        _context.WaitsFor(records.Count == 0 ? await _commits!.CheckAsync(cancellationToken) : null);
        return records;
    }

    public override async Task StopAsync()
    {
        try
        {
            await CloseCursorsAsync();
        }
        finally
        {
            _connection?.Dispose();
        }
    }

    // The default partition name contains the hosts, so it changes if a member is added or renamed.
    private async Task<IReadOnlyDictionary<string, object?>?> FindEarlierOffsetAsync(CancellationToken cancellationToken)
    {
        var own = _config.PartitionName;
        var partitions = (await _context.Offsets.ListAsync(cancellationToken))
            .Where(partition => partition.GetValueOrDefault("ns") is string name && PartitionNames.HaveSameScope(own, name))
            .ToList();
        if (partitions.Count == 0 || _config.Values.GetString("offset.partition.name").Length > 0)
            return null;
        var (earlier, offset) = partitions
            .Select(partition => (string)partition["ns"]!)
            .Zip(await _context.Offsets.ReadAsync(partitions, cancellationToken))
            .OrderBy(stored => PartitionNames.ShareHost(own, stored.First))
            .ThenBy(stored => stored.Second is null ? null : OplogPosition.Of(SourcePosition.Parse(stored.Second)?.Token)?.Time.Value)
            .Last();

        // Other hosts can be another deployment, whose existing documents or history the startup mode asks for.
        if (_config.StartupMode != "latest" && !PartitionNames.ShareHost(own, earlier))
        {
            MongoLogMessages.EarlierOffsetIgnored(_context.Logger, earlier, _config.StartupMode);
            return null;
        }

        MongoLogMessages.EarlierOffsetUsed(_context.Logger, own, earlier);
        return offset;
    }

    private async Task<List<SourceRecord>> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _watchdog!.RunAsync(ReadNextAsync, cancellationToken);
        }
        catch (Exception error) when (MongoErrors.IsOutage(error))
        {
            await CloseCursorsAsync();
            throw _connection!.Outage("read from", error);
        }
        catch (MongoException error)
        {
            throw new ConnectException($"Failed to read from MongoDB: {MongoErrors.Describe(error)}", error);
        }
    }

    private async Task<List<SourceRecord>> ReadNextAsync(CancellationToken cancellationToken)
    {
        if (NeedsStartOffset)
            return [await ChooseStartAsync(cancellationToken)];
        if (_copier is null)
            return ToRecords(await _stream!.ReadAsync(cancellationToken), copy: null);
        var (events, copy) = await _copier.ReadAsync(_stream!.Token!, cancellationToken);
        if (copy is not null)
            return ToRecords(events, copy);
        _copier = null;
        MongoLogMessages.CopyFinished(_context.Logger);
        return ToRecords(events, copy: null);
    }

    private async Task<SourceRecord> ChooseStartAsync(CancellationToken cancellationToken)
    {
        var token = await _stream!.MarkAsync(cancellationToken);
        _sent = new SourcePosition(token, _copier is null ? null : await _copier.FindStartAsync(cancellationToken));
        return new SourceRecord
        {
            Topic = "",
            SourcePartition = _partition,
            SourceOffset = _sent.ToOffset(),
            IsOffsetOnly = true,
        };
    }

    private async Task CloseCursorsAsync()
    {
        if (_copier is not null)
            await _copier.CloseAsync();
        if (_stream is not null)
            await _stream.CloseAsync();
    }

    private List<SourceRecord> ToRecords(List<BsonDocument> events, CopyPosition? copy)
    {
        if (_stream!.Token is not { } token)
            return [];
        var position = new SourcePosition(token, copy, _stream.LastEvent);
        var offset = position.ToOffset();
        var records = new List<SourceRecord>(events.Count);
        foreach (var change in events)
        {
            var record = Format(change, offset);
            if (record is not null)
                records.Add(record);
            if (record?.Defect is null && ChangeRemovals.Describe(change) is not null)
                records.AddRange(_config.Formatter.FormatRemovals(change, _partition, offset));
        }
        if (records.Count == 0 && IdleRecord(position, offset) is { } idle)
            records.Add(WithOffset(idle, offset));
        if (records.Count > 0)
            (_sent, _sentAt) = (position, _context.Time.GetTimestamp());
        return records;
    }

    private SourceRecord WithOffset(SourceRecord record, Dictionary<string, object?> offset) =>
        record with
        {
            SourcePartition = _partition,
            SourceOffset = offset,
        };

    private SourceRecord? Format(BsonDocument change, Dictionary<string, object?> offset)
    {
        try
        {
            var record = _config.Formatter.Format(change, _partition, offset);
            if (record is null && change.Field("operationType") is not BsonString { Value: "invalidate" } && change.ElementCount > 1)
                _context.Skip("A change event has no document, and publish.full.document.only is true.");
            return record;
        }
        catch (DataException error)
        {
            var place = new BsonDocument(change.Where(field => field.Name is "_id" or "ns" or "documentKey"));
            var reason = $"Failed to format the change event {JsonFormatter.Format(place, JsonFormat.Relaxed)}: {error.Message}";
            if (!_config.Values.ToleratesErrors())
                throw new DataException(reason, error);
            if (_config.Values.GetErrorSetting("errors.deadletterqueue.topic.name").Length == 0 || _config.Values.GetBoolean("mongo.errors.log.enable"))
                MongoLogMessages.RecordSkipped(_context.Logger, reason);
            return WithOffset(_config.Formatter.FormatInvalid(change, reason), offset);
        }
    }

    // Without it, the stored token of a quiet collection would leave the oplog, and a restart before the first event would lose changes.
    private SourceRecord? IdleRecord(SourcePosition position, Dictionary<string, object?> offset)
    {
        var hasMoved = position != _sent;
        var interval = _config.Values.GetMilliseconds("heartbeat.interval.ms");
        if (interval > TimeSpan.Zero && (_heartbeatAt is not { } last || (hasMoved && _context.Time.GetElapsedTime(last) >= interval)))
        {
            (_heartbeatAt, offset["HEARTBEAT"]) = (_context.Time.GetTimestamp(), "true");
            var topic = _config.Values.GetString("heartbeat.topic.name");
            return new SourceRecord
            {
                Topic = topic,
                KeySchema = Schema.String,
                Key = offset["_id"],
                ValueSchema = Schema.OptionalBytes,
            };
        }

        var isDue = _sent is not { Copy: null } || _context.Time.GetElapsedTime(_sentAt) >= IdleOffsetInterval;
        return hasMoved && isDue ? new SourceRecord { Topic = "", IsOffsetOnly = true } : null;
    }
}
