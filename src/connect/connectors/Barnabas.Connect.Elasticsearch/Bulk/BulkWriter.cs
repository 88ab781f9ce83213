using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>Writes the changes of one put in rounds, each with at most one item per document, and gives each record its outcome. Belongs to one task.</summary>
internal sealed class BulkWriter(SinkConfig config, SearchClient client, RecordOutcomes outcomes, SinkTaskContext context)
{
    // A request's body is one array.
    private const long MaxRequestBytes = 1 << 30;
    private const int MaxKnownVersions = 10_000;
    private const int MaxSuffixes = 2;

    private readonly IndexSetup _indexes = new(config, client, context);
    private readonly DocumentReader _reader = new(client, context.Time);
    private readonly long _configuredBytes = config.Values.GetLong("bulk.size.bytes") is > 0 and < MaxRequestBytes and var bytes ? bytes : MaxRequestBytes;

    // The documents whose versions are ahead of their records. Otherwise each of their writes would have a conflict.
    private readonly Dictionary<(string Index, string? Id), long> _versions = [];
    private readonly HashSet<string> _timeSeries = [];

    // Halved when a request may have been too large, and raised slowly afterwards.
    private long _learnedBytes = MaxRequestBytes;
    private DestinationException? _failure;

    public RejectedValues Rejected { get; } = new();

    private NumberMappings Numbers => field ??= new(_indexes, context);

    /// <exception cref="Errors.RetriableException">The task may have lost its partitions.</exception>
    /// <exception cref="DestinationException">Some changes are not written.</exception>
    public async Task WriteAsync(List<Change> changes, CancellationToken cancellationToken)
    {
        _failure = null;
        if (_indexes.ExpireMappings())
            Numbers.Expire();
        foreach (var change in changes.Where(_indexes.IsNeededFor))
            await _indexes.PrepareAsync(change, cancellationToken);
        var queue = GroupByDocument(await MapNumbersAsync(changes, cancellationToken));
        while (queue.Count > 0 && _failure is null)
        {
            var requests = TakeRequests(queue);
            await Task.WhenAll(requests.Select(request => request.PrepareAsync(_reader, Rejected, cancellationToken)));
            // After the versions are read, so none of them is from the partition's next owner. That owner writes these records again, with at least the
            // versions of these items, so they lose however long this task pauses before it sends them.
            if (requests.Exists(request => request.Failure is null && request.Documents.Exists(document => document.Overrides)))
                await context.ConfirmAssignment(cancellationToken);
            await Task.WhenAll(requests.Select(request => request.SendAsync(client, cancellationToken)));
            foreach (var request in requests)
                Settle(request, queue);
            if (_failure is null)
                _learnedBytes = Math.Min(MaxRequestBytes, _learnedBytes + (_learnedBytes / 16) + 1);
        }

        if (_failure is not null)
            throw _failure;
        if (_versions.Count > MaxKnownVersions)
            _versions.Clear();
    }

    private static string HintFor(in ItemResult result) =>
        result.Reason.Contains("op_type of create", StringComparison.Ordinal) ? ". The destination is a data stream, so set data.stream.enabled=true" : "";

    private static Change ForTimeSeries(Change change) => change with { Id = null, Mode = WriteMode.CreateByKey };

    // Returns the changes that the index can hold, up to a record that fails the task.
    private async Task<List<Change>> MapNumbersAsync(List<Change> changes, CancellationToken cancellationToken)
    {
        List<Change> valid = new(changes.Count);
        for (var i = 0; i < changes.Count; i++)
        {
            if (await Numbers.PrepareAsync(changes, i, cancellationToken) is not { } rounded)
            {
                valid.Add(changes[i]);
                continue;
            }

            Rejected.Add(changes[i]);
            var reason = $"The field [{rounded}] of type [double] would round an integer above 2^53. Write to a new index that maps the field as long";
            if (!outcomes.Malformed(changes[i], new(400, "inexact_integer", reason)))
                break;
        }

        return valid;
    }

    private Queue<PendingDocument> GroupByDocument(List<Change> changes)
    {
        Queue<PendingDocument> queue = new(changes.Count);
        Dictionary<(string Index, string? Id), PendingDocument> documents = [];
        foreach (var change in changes)
        {
            var key = (change.Index, change.Id);
            if (!change.IsMutable)
                queue.Enqueue(new(_timeSeries.Count > 0 && _timeSeries.Contains(change.Index) ? ForTimeSeries(change) : change));
            else if (documents.TryGetValue(key, out var document))
                document.Add(change);
            else
                queue.Enqueue(documents[key] = new(change) { KnownVersion = _versions.GetValueOrDefault(key, -1) });
        }

        return queue;
    }

    private List<BulkRequest> TakeRequests(Queue<PendingDocument> queue)
    {
        var maxBytes = Math.Min(_configuredBytes, _learnedBytes);
        List<BulkRequest> requests = [];
        while (queue.Count > 0 && requests.Count < config.MaxInFlightRequests)
        {
            requests.Add(new());
            while (queue.TryPeek(out var document) && requests[^1].TryAdd(document, config.BatchSize, maxBytes))
                queue.Dequeue();
        }

        return requests;
    }

    private void Settle(BulkRequest request, Queue<PendingDocument> queue)
    {
        if (request.Failure is { } failure)
        {
            if (failure.MayBeTooLarge && request.Documents.Count > 1)
                _learnedBytes = Math.Min(_learnedBytes, request.Bytes / 2);
            _failure ??= new($"{failure.Message} (the first of {request.Documents.Count} record(s) is at {request.Documents[0].Next.Record.FormatLocation()})");
            return;
        }

        for (var i = 0; i < request.Results.Length; i++)
        {
            if (Settle(request.Documents[i], request.Items[i], request.Results[i], queue) && !request.Documents[i].IsDone)
                queue.Enqueue(request.Documents[i]);
        }
    }

    // Returns whether the document's remaining changes can be sent in this put.
    private bool Settle(PendingDocument document, in BulkItem item, in ItemResult result, Queue<PendingDocument> queue)
    {
        var change = item.Change;
        switch (result.Verdict == Verdict.Failed && DocumentLimits.AreExceeded(result, item.Source) ? Verdict.Malformed : result.Verdict)
        {
            case Verdict.Written:
                if (change.Mode == WriteMode.ByPosition && result.Status == 200)
                    outcomes.CountConflict(change, "It has replaced the document with the same topic, partition and offset.");
                outcomes.Delivered(document.Complete());
                if (change.Mode == WriteMode.RisingVersion)
                    document.KnownVersion = item.Version!.Value;
                if (change.Mode == WriteMode.RisingVersion && item.Version > change.Version)
                    _versions[(change.Index, change.Id)] = item.Version.Value;
                else
                    _versions.Remove((change.Index, change.Id));
                if (item.LacksValue)
                    outcomes.CountMissingValue(change);
                Rejected.OnWritten(change);
                return true;
            case Verdict.Malformed:
                // A second attempt would add another copy to the failure store.
                if (result.Type != ItemResult.FailureStore && !document.OnRejected())
                    return true;
                Rejected.Add(change);
                return outcomes.Malformed(document.Complete()[0], result);
            case Verdict.Failed when result.RejectsId && change is { Mode: WriteMode.CreateOnce or WriteMode.CreateByKey, Id: not null }:
                _timeSeries.Add(change.Index);
                queue.Enqueue(new(ForTimeSeries(change)));
                return false;
            case Verdict.Conflict when change.Mode == WriteMode.ByPosition && result.CurrentVersion is { } stored && stored > item.Version:
                var isReplay = change.Suffixes == MaxSuffixes || PositionVersions.IsOf(change.Record, stored);
                if (!isReplay)
                    outcomes.CountConflict(change, "Another record has had its topic, partition and offset, so its ID gets a suffix.");
                queue.Enqueue(
                    new(
                        isReplay
                            ? change with
                            {
                                Version = stored,
                            }
                            : change.WithNextId() with
                            {
                                Version = PositionVersions.Of(change.Record, context.Time.GetUtcNow()),
                            }
                    )
                );
                return false;
            case Verdict.Conflict when change.Mode == WriteMode.CreateOnce:
                outcomes.CountConflict(change, "The data stream already has it.");
                outcomes.Delivered(document.Complete());
                return true;
            case Verdict.Conflict when change.Mode == WriteMode.OffsetVersion && result.CurrentVersion is { } stored && KeyVersions.HasTime(stored):
                document.UseKeyVersions();
                return true;
            case Verdict.Conflict when change.Mode is WriteMode.OffsetVersion or WriteMode.HeaderVersion or WriteMode.CreateByKey:
                return outcomes.Outdated(document.Complete());
            case Verdict.Conflict when change.IsMutable && result.CurrentVersion is { } version and < KeyVersions.Max && version >= item.Version:
                (document.KnownVersion, document.HadConflict) = (version, true);
                if (document.IsSuperseded)
                    return outcomes.Outdated(document.Complete());

                // An upsert cannot read the version of a recently deleted document.
                if (change.Mode != WriteMode.Upsert || item.Version > 1)
                    outcomes.CountConflict(change, "It is written again with a higher version.");
                return true;
            default:
                if (result.Type == "index_not_found_exception")
                    _indexes.OnIndexMissing();
                _failure ??= new($"{change.Index} did not accept the record at {change.Record.FormatLocation()}: {result}{HintFor(result)}");
                return false;
        }
    }
}
