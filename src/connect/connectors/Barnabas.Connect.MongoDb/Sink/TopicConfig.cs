using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The settings of one topic, and the steps that turn its records into writes. Performs no I/O; not thread-safe.</summary>
internal sealed class TopicConfig
{
    private readonly NamespaceMapper _namespaces;
    private readonly CdcHandler? _cdc;
    private readonly IdStrategy _ids;
    private readonly List<Action<SinkDocument>> _processors;
    private readonly WriteModelStrategy _strategy;
    private readonly UnchangedFields _unchanged;
    private readonly bool _convertsTimes;

    /// <exception cref="ConfigException">A value is invalid or not supported.</exception>
    public TopicConfig(ConfigValues values, TimeProvider time, RoundingWarnings roundings)
    {
        _namespaces = new NamespaceMapper(values);
        _cdc = CdcHandler.Create(values);
        _unchanged = new UnchangedFields(new UnchangedValue(values.GetString(UnchangedValue.Key)));
        _convertsTimes = values.GetBoolean("numeric.times.as.dates");
        TimeSeries = TimeSeriesConfig.Create(values, time);
        _ids = new IdStrategy(values, time);
        TruncationHandling =
            _cdc is not null || values.GetBoolean("delete.on.null.values") ? TruncationHandling.Apply
            : _ids.UsesOnlyKey ? TruncationHandling.Skip
            : TruncationHandling.Store;
        _processors = PostProcessors.Create(values, _ids, Warnings);
        if (TimeSeries is { ConvertsTime: true })
            _processors.Add(document => TimeSeries.ConvertTime(document, roundings));
        else if (values.IsGiven(EpochUnit.Key))
            Warnings.Add($"{EpochUnit.Key} has no effect without timeseries.timefield.auto.convert.");
        _strategy = new WriteModelStrategy(values, _ids, TimeSeries is not null, time);
        MaxBatchSize = values.GetInt("max.batch.size") is > 0 and var size ? size : int.MaxValue;
        IsOrdered = values.GetBoolean("bulk.write.ordered");
        MayReorder = IsOrdered && !values.IsGiven("bulk.write.ordered");
        RateLimit = (values.GetInt("rate.limiting.every.n"), values.GetMilliseconds("rate.limiting.timeout"));
        (ToleratesErrors, LogsErrors) = (values.ToleratesErrors(), values.GetBoolean("mongo.errors.log.enable"));

        if (_cdc is not null)
        {
            string[] unused = ["post.processor.chain", "document.id.strategy", "writemodel.strategy", "delete.on.null.values"];
            Warnings.AddRange(unused.Where(values.IsGiven).Select(key => $"{key} has no effect, because change.data.capture.handler is set."));
        }
    }

    public TimeSeriesConfig? TimeSeries { get; }

    public int MaxBatchSize { get; }

    public bool IsOrdered { get; }

    /// <summary>Whether the writes of different documents may change their order.</summary>
    public bool MayReorder { get; }

    public (int Batches, TimeSpan Delay) RateLimit { get; }

    /// <summary>Whether every insert is a substitute for an upsert by a generated <c>_id</c>. If so, the writer can fall back to sending that upsert.</summary>
    public bool InsertsAreUpserts => _cdc is null && TimeSeries is null && _strategy.ReplacesById;

    /// <summary>Whether the records are MongoDB's change events.</summary>
    public bool ReplicatesChanges => _cdc is { IsChangeStream: true };

    /// <summary>Whether the records are change events of any database.</summary>
    public bool HasChangeEvents => _cdc is not null;

    public TruncationHandling TruncationHandling { get; }

    public bool ToleratesErrors { get; }

    public bool LogsErrors { get; }

    public List<string> Warnings { get; } = [];

    /// <summary>Whether a record is a truncation. Unless the sink applies deletes, a whole event is an ordinary document.</summary>
    public bool IsTruncation(SinkRecord record)
    {
        if (record.Key is not null || TruncationHandling != TruncationHandling.Apply)
            return false;
        try
        {
            return record.Value is string or byte[] ? new SinkDocument(record).Value?.Field("op") is BsonString { Value: "t" } : Truncations.Matches(record);
        }
        catch (Exception error) when (error is DataException or ArgumentException)
        {
            // AddWrites reports the record.
            return false;
        }
    }

    /// <summary>Returns a clause that describes a change event without writes if it has removed or replaced a collection, and otherwise null.</summary>
    public string? FindRemoval(SinkRecord record) =>
        ReplicatesChanges ? ChangeRemovals.Describe(new SinkDocument(record, isStoredData: true).Value ?? []) : null;

    /// <summary>Returns the collection of all records of a topic, or null if it depends on their fields.</summary>
    public MongoNamespace? FindTarget(string topic)
    {
        var record = new SinkRecord
        {
            Topic = topic,
            OriginalTopic = topic,
            OriginalPartition = 0,
            Offset = 0,
        };
        try
        {
            return _namespaces.Map(new SinkDocument(record), requiresFields: true);
        }
        catch (Exception error) when (error is DataException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Adds the writes of a record, which may be none. An invalid record adds one write that has an error instead of a model.</summary>
    public void AddWrites(SinkRecord record, List<PendingWrite> writes)
    {
        try
        {
            var document = new SinkDocument(record, isStoredData: ReplicatesChanges, _convertsTimes);
            var target = _namespaces.Map(document);
            if (_cdc is not null)
            {
                writes.AddRange(
                    _cdc.Handle(document).ConvertAll(model => ReplicatesChanges ? Checked(record, target, model) : RowWrite(record, target, model))
                );
                return;
            }

            foreach (var process in _processors)
                process(document);
            var kind = _ids.KindOf(document);
            var write = Checked(record, target, KeepUnchanged(record, _strategy.CreateModel(document)));
            write.IdKind = kind;
            writes.Add(write);
        }
        catch (Exception error) when (error is DataException or RegexMatchTimeoutException or ArgumentException)
        {
            // BsonDocument throws ArgumentException for a field name that contains a null character.
            writes.Add(new PendingWrite(record, this, default, null) { Error = error.Message });
        }
    }

    /// <summary>
    /// Returns an alternative write for a change event whose first write failed with a duplicate key error, or null if there is no alternative.
    /// </summary>
    public WriteModel<BsonDocument>? CreateFallback(SinkRecord record, bool isDuplicateId)
    {
        try
        {
            var model = _cdc!.CreateFallback(new SinkDocument(record, isStoredData: true).Value!, isDuplicateId);
            if (model is not null)
                WriteLimits.Check(model);
            return model;
        }
        catch (Exception error) when (error is DataException or ArgumentException)
        {
            // The caller reports the duplicate key instead.
            return null;
        }
    }

    // The row of a table without a key has no ID of its own.
    private PendingWrite RowWrite(SinkRecord record, MongoNamespace target, WriteModel<BsonDocument> model)
    {
        var write = Checked(record, target, KeepUnchanged(record, model));
        if (model is InsertOneModel<BsonDocument> { Document: var row } && !row.Contains(BsonDocuments.Id))
            (row[BsonDocuments.Id], write.IdKind) = (_ids.ObjectIdOf(record), IdKind.Record);
        return write;
    }

    private WriteModel<BsonDocument> KeepUnchanged(SinkRecord record, WriteModel<BsonDocument> model) =>
        model is InsertOneModel<BsonDocument>
            ? model
            : _unchanged.Keep(model, () => new SinkDocument(record).Value is var value && _cdc is null ? value : value?.Field("after") as BsonDocument);

    private PendingWrite Checked(SinkRecord record, MongoNamespace target, WriteModel<BsonDocument> model)
    {
        WriteLimits.Check(model);
        return new PendingWrite(record, this, target, model);
    }
}

/// <summary>One write of a record that the task has accepted.</summary>
internal sealed class PendingWrite(SinkRecord record, TopicConfig config, MongoNamespace target, WriteModel<BsonDocument>? model)
{
    private volatile bool _isDone;

    public SinkRecord Record => record;

    public TopicConfig Config => config;

    public MongoNamespace Target => target;

    /// <summary>The operation; null if the record is invalid.</summary>
    public WriteModel<BsonDocument>? Model { get; set; } = model;

    /// <summary>Whether the write deletes all documents. It is sent alone, because the server may reorder the writes of a batch.</summary>
    public bool Truncates => Model is DeleteManyModel<BsonDocument>;

    public string Place => $"topic {record.OriginalTopic}, partition {record.OriginalPartition}, offset {record.Offset}";

    /// <summary>The reason why the record cannot be written; null if none is known.</summary>
    public string? Error { get; set; }

    /// <summary>Whether <see cref="Model"/> replaces an operation that caused a duplicate key.</summary>
    public bool IsFallback { get; set; }

    /// <summary>Whether the server may have applied it, in an attempt that ended without a result or in an earlier delivery.</summary>
    public bool IsUncertain { get; set; }

    public IdKind IdKind { get; set; }

    /// <summary>Whether an earlier delivery of the record had the same generated ID.</summary>
    public bool HasStableId => IdKind is IdKind.Record or IdKind.Position;

    /// <summary>Whether a lookup has changed the write since it was last sent, so that the error of that request no longer applies.</summary>
    public bool IsRevised { get; set; }

    /// <summary>Whether the stored document must be read first. Unlike an insert, an update would not reveal that another record has its position.</summary>
    public bool NeedsLookup =>
        !IsDone && Error is null && (Model is InsertOneModel<BsonDocument> ? IsUncertain : IdKind == IdKind.Position && Model is UpdateOneModel<BsonDocument>);

    /// <summary>Whether the write is acknowledged or reported as an error, so that its offset can be committed. Thread-safe.</summary>
    public bool IsDone
    {
        get => _isDone;
        set => _isDone = value;
    }
}
