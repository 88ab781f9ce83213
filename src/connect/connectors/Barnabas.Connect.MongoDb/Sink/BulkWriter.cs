using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Sends pending writes in bulk and marks each as done once it is acknowledged or reported. Not thread-safe.</summary>
internal sealed class BulkWriter(MongoConnection connection, SinkTaskContext context)
{
    private const int MaxKnownTimeSeries = 10_000;

    private readonly HashSet<MongoNamespace> _knownTimeSeries = [];
    private readonly Dictionary<TopicConfig, long> _batchCounts = [];
    private readonly StoredWrites _stored = new(context.Logger);

    // Replaced instead of cleared, because a write can be in flight.
    private volatile HashSet<(string Topic, int Partition, MongoNamespace Target)> _caughtUp = [];

    /// <summary>Expects redelivered records, because partitions have moved. Thread-safe.</summary>
    public void ExpectReplay() => _caughtUp = [];

    /// <summary>Completes all writes that are not done yet. After an exception, it can be called again with the same writes.</summary>
    /// <exception cref="RetriableException">The server is unavailable.</exception>
    /// <exception cref="ConnectException">A record is invalid and errors are not tolerated, or the server rejects the request as a whole.</exception>
    public async Task WriteAsync(List<PendingWrite> writes, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var batch in Batches(writes))
            {
                var watchdog = new FailoverWatchdog(connection, context.Time, usesReadPreference: false);
                await watchdog.RunAsync(token => WriteBatchAsync(batch, token), cancellationToken);
                await LimitRateAsync(batch[0].Config, cancellationToken);
            }

            await ReportAsync(writes.FindAll(write => !write.IsDone), cancellationToken);
        }
        catch (Exception error) when (MongoErrors.IsOutage(error))
        {
            throw connection.Outage("write to", error);
        }
        catch (MongoException error)
        {
            throw new ConnectException($"MongoDB rejected a write: {MongoErrors.Describe(error)}", error);
        }
    }

    // The order within each collection is preserved, except by WriteOrder. Nothing after an error that is not tolerated is written.
    private List<List<PendingWrite>> Batches(List<PendingWrite> writes)
    {
        var batches = new List<List<PendingWrite>>();
        var open = new Dictionary<MongoNamespace, List<PendingWrite>>();
        List<PendingWrite>? batch = null;
        foreach (var write in writes)
        {
            if (write.IsDone)
                continue;
            if (write.Error is not null)
            {
                if (write.Config.ToleratesErrors)
                    continue;
                break;
            }

            if (batch is null || batch[0].Target != write.Target)
                batch = open.GetValueOrDefault(write.Target);
            if (batch is null || batch[0].Config != write.Config || batch.Count == write.Config.MaxBatchSize || write.Truncates || batch[0].Truncates)
                batches.Add(batch = open[write.Target] = []);
            batch.Add(write);
        }

        return batches;
    }

    private async Task WriteBatchAsync(List<PendingWrite> batch, CancellationToken cancellationToken)
    {
        var (target, config) = (batch[0].Target, batch[0].Config);
        var collection = connection.GetCollection(target);
        if (config.TimeSeries is { } timeSeries)
        {
            await EnsureTimeSeriesAsync(target, timeSeries, cancellationToken);
            await ResolveMeasurementsAsync(collection, batch, cancellationToken);
        }
        else
        {
            await _stored.ResolveAsync(collection, batch, collection.Settings.WriteConcern, cancellationToken);
            batch = await WriteOrder.ArrangeAsync(collection, batch, cancellationToken);
        }

        // An ordered write stops at its first error. Smaller requests then keep a batch with many errors from being sent again after each.
        // If the order does not matter, one unordered request finds all the remaining errors.
        var (size, isOrdered) = (batch.Count, config.IsOrdered);
        bool? commutes = null;
        while (batch.Where(write => !write.IsDone && write.Error is null).Take(size).ToList() is { Count: > 0 } request)
        {
            var isAccepted = await SendAsync(collection, request, batch, isOrdered, cancellationToken);
            size = isAccepted ? Math.Min(batch.Count, size * 2) : Math.Max(1, request.Count / 2);
            if (!isAccepted && request.Find(write => write.Error is not null && !write.Config.ToleratesErrors) is { } failed)
                throw Failure(failed);
            if (
                isOrdered
                && request.Exists(write => write.Error is not null)
                && (commutes ??= await WriteOrder.CommuteAsync(collection, batch, cancellationToken))
            )
                (size, isOrdered) = (batch.Count, false);
        }
    }

    private async Task<bool> SendAsync(
        IMongoCollection<BsonDocument> collection,
        List<PendingWrite> request,
        List<PendingWrite> batch,
        bool isOrdered,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await connection.WriteAsync(collection, request.Select(write => write.Model!), isOrdered, cancellationToken);
            foreach (var write in request)
                write.IsDone = true;
            return true;
        }
        catch (MongoBulkWriteException<BsonDocument> error)
        {
            var duplicates = error.WriteErrors.Where(failure => failure.Code == MongoErrors.DuplicateKey).Select(failure => request[failure.Index]).ToList();
            var errors = error.WriteErrors.Select(failure => (failure.Index, failure.Code, failure.Message)).ToList();
            request.ForEach(write => write.IsRevised = false);
            if (error.WriteConcernError is null && duplicates.Exists(write => write is { HasStableId: true, IsUncertain: false }))
            {
                // A replay has begun. An ordered write would find its other records one request at a time.
                var stable = batch.FindAll(write => write.HasStableId);
                BulkResults.MarkUncertain(stable.Concat(request.Except(duplicates)));
                await _stored.ResolveAsync(collection, [.. stable.Union(duplicates)], collection.Settings.WriteConcern, cancellationToken);
            }
            else if (error.WriteConcernError is null && duplicates.Exists(write => write.IsUncertain))
            {
                BulkResults.MarkUncertain(request.Except(duplicates));

                // The server waited for the write concern before it reported the duplicates.
                await _stored.ResolveAsync(collection, duplicates, WriteConcern.W1, cancellationToken);
            }

            if (BulkResults.Apply(request, isOrdered, errors, error.WriteConcernError?.Message) is { } outage)
                throw connection.Outage("write to", new IOException(outage));
            return false;
        }
        catch (Exception error) when (BulkResults.IsCausedByOneRecord(error))
        {
            // The error does not name the record, so the caller halves the request until it is alone.
            if (request is [var write])
                write.Error = MongoErrors.Describe(error);
            else
                BulkResults.MarkUncertain(request);
            return false;
        }
        catch
        {
            BulkResults.MarkUncertain(request);
            throw;
        }
    }

    // An abandoned insert could be applied between the lookup and the retry, and a time series has no unique index to reveal that. Any later write of the
    // session waits for that insert or makes the server reject it. This one stores nothing: it has no time field, and an array is not a valid ID.
    private async Task FenceAsync(IMongoCollection<BsonDocument> collection, CancellationToken cancellationToken)
    {
        try
        {
            var invalid = new InsertOneModel<BsonDocument>(new BsonDocument(BsonDocuments.Id, new BsonArray()));
            await connection.WriteAsync(collection.WithWriteConcern(WriteConcern.W1), [invalid], isOrdered: true, cancellationToken);
        }
        catch (MongoBulkWriteException<BsonDocument> error)
        {
            if (error.WriteErrors.FirstOrDefault(failure => MongoErrors.IsOutage(failure.Code)) is { } outage)
                throw new IOException(outage.Message, error);
        }
        catch (MongoCommandException error) when (!MongoErrors.IsOutage(error))
        {
            MongoLogMessages.InsertCheckFailed(context.Logger, collection.CollectionNamespace.FullName, MongoErrors.Describe(error));
        }
    }

    // No duplicate key reveals a replay in a time series. A partition's records are therefore looked up until none of a batch is stored.
    private async Task ResolveMeasurementsAsync(IMongoCollection<BsonDocument> collection, List<PendingWrite> batch, CancellationToken cancellationToken)
    {
        if (batch.Exists(write => write.IsUncertain))
            await FenceAsync(collection, cancellationToken);
        var caughtUp = _caughtUp;
        var doubtful = batch.FindAll(write => write.HasStableId && !caughtUp.Contains(RouteOf(write)));
        BulkResults.MarkUncertain(doubtful);
        await _stored.ResolveAsync(collection, batch, collection.Settings.WriteConcern, cancellationToken);
        if (caughtUp.Count >= MaxKnownTimeSeries)
            caughtUp.Clear();
        caughtUp.UnionWith(doubtful.GroupBy(RouteOf).Where(route => !route.Any(write => write.IsDone)).Select(route => route.Key));

        static (string, int, MongoNamespace) RouteOf(PendingWrite write) => (write.Record.OriginalTopic, write.Record.OriginalPartition, write.Target);
    }

    private async Task EnsureTimeSeriesAsync(MongoNamespace target, TimeSeriesConfig config, CancellationToken cancellationToken)
    {
        if (_knownTimeSeries.Contains(target))
            return;
        var database = connection.Client.GetDatabase(target.Database);
        var list = new BsonDocument
        {
            { "listCollections", 1 },
            { "filter", new BsonDocument("name", target.Collection) },
            { "nameOnly", true },
            { "authorizedCollections", true },
        };
        var existing = (await database.RunCommandAsync<BsonDocument>(list, cancellationToken: cancellationToken))["cursor"]["firstBatch"].AsBsonArray;
        if (existing.Count > 0 && existing[0]["type"] != "timeseries")
            throw new ConnectException($"timeseries.timefield is set, but {target} already exists and is not a time series collection");
        try
        {
            if (existing.Count == 0)
                await database.RunCommandAsync<BsonDocument>(config.CreateCommand(target.Collection), cancellationToken: cancellationToken);
        }
        catch (MongoCommandException error) when (error.Code == MongoErrors.NamespaceExists)
        {
            // Another task created it in the meantime; the retry checks its type.
            throw connection.Outage("create a time series collection in", error);
        }

        if (_knownTimeSeries.Count == MaxKnownTimeSeries)
            _knownTimeSeries.Clear();
        _knownTimeSeries.Add(target);
    }

    private Task LimitRateAsync(TopicConfig config, CancellationToken cancellationToken)
    {
        if (config.RateLimit.Batches == 0)
            return Task.CompletedTask;
        var count = _batchCounts[config] = _batchCounts.GetValueOrDefault(config) + 1;
        return count % config.RateLimit.Batches == 0 ? Task.Delay(config.RateLimit.Delay, context.Time, cancellationToken) : Task.CompletedTask;
    }

    private async Task ReportAsync(List<PendingWrite> failed, CancellationToken cancellationToken)
    {
        if (failed.Count == 0)
            return;
        var reports = new List<Task>();
        SinkRecord? reported = null;
        foreach (var write in failed)
        {
            if (!write.Config.ToleratesErrors)
                throw Failure(write);
            if (write.Config.LogsErrors)
                MongoLogMessages.RecordSkipped(context.Logger, Failure(write).Message);

            // A change event can have several writes.
            if (!ReferenceEquals(write.Record, reported) && (context.Reporter ?? context.Errants) is { } reporter)
                reports.Add(reporter.ReportAsync(write.Record, Failure(write)));
            (reported, write.IsDone) = (write.Record, true);
        }

        MongoLogMessages.RecordsSkipped(context.Logger, failed.Count, failed[0].Place);
        await Task.WhenAll(reports).WaitAsync(cancellationToken);
    }

    private static DataException Failure(PendingWrite write) => new($"Failed to write the record of {write.Place}: {write.Error}");
}
