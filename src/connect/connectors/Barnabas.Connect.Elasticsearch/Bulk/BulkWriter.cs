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

    private readonly IndexSetup _indexes = new(config, client, context);
    private readonly long _configuredBytes = config.Values.GetLong("bulk.size.bytes") is > 0 and < MaxRequestBytes and var bytes ? bytes : MaxRequestBytes;

    // The documents whose versions are ahead of their offsets. Otherwise a key with consecutive offsets would have a conflict on every write.
    private readonly Dictionary<(string Index, string? Id), long> _versions = [];

    // Halved when a request may have been too large, and raised slowly afterwards.
    private long _learnedBytes = MaxRequestBytes;
    private DestinationException? _failure;

    public RejectedValues Rejected { get; } = new();

    /// <exception cref="Errors.RetriableException">The task may have lost its partitions.</exception>
    /// <exception cref="DestinationException">Some changes are not written.</exception>
    public async Task WriteAsync(List<Change> changes, CancellationToken cancellationToken)
    {
        _failure = null;
        _indexes.ExpireMappings();
        foreach (var change in changes.Where(_indexes.IsNeededFor))
            await _indexes.PrepareAsync(change, cancellationToken);
        var queue = GroupByDocument(changes);
        while (queue.Count > 0 && _failure is null)
        {
            var requests = TakeRequests(queue);
            await Task.WhenAll(requests.Select(request => request.PrepareAsync(client, Rejected, cancellationToken)));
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

    private Queue<PendingDocument> GroupByDocument(List<Change> changes)
    {
        Queue<PendingDocument> queue = new(changes.Count);
        Dictionary<(string Index, string? Id), PendingDocument> documents = [];
        foreach (var change in changes)
        {
            var key = (change.Index, change.Id);
            if (!change.IsMutable)
                queue.Enqueue(new(change));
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
                if (change.Mode == WriteMode.RisingVersion && item.Version > change.Version)
                    _versions[(change.Index, change.Id)] = document.KnownVersion = item.Version.Value;
                else
                    _versions.Remove((change.Index, change.Id));
                if (item.LacksValue)
                    outcomes.CountMissingValue(change);
                Rejected.OnWritten(change);
                outcomes.Delivered(document.Complete());
                return true;
            case Verdict.Malformed:
                if (!document.OnRejected())
                    return true;
                Rejected.Add(change);
                return outcomes.Malformed(document.Complete()[0], result);
            case Verdict.Conflict when change is { Mode: WriteMode.ByPosition, IsRenamed: false }:
                outcomes.CountConflict(change, "An earlier event has its topic, partition and offset, so its ID also has its timestamp.");
                queue.Enqueue(new(change with { Id = $"{change.Id}+{change.Record.Timestamp}", IsRenamed = true }));
                return false;
            case Verdict.Conflict when change.Mode == WriteMode.CreateOnce:
                outcomes.CountConflict(change, "The data stream already has it.");
                outcomes.Delivered(document.Complete());
                return true;
            case Verdict.Conflict when change.Mode is not (WriteMode.Upsert or WriteMode.RisingVersion):
                return outcomes.Outdated(document.Complete());
            case Verdict.Conflict when result.CurrentVersion is { } version and < long.MaxValue && version >= item.Version:
                // An upsert cannot read the version of a recently deleted document.
                if (change.Mode != WriteMode.Upsert || item.Version > 1)
                    outcomes.CountConflict(change, "It is written again with a higher version.");
                (document.KnownVersion, document.HadConflict) = (version, true);
                return true;
            default:
                if (result.Type == "index_not_found_exception")
                    _indexes.OnIndexMissing();
                _failure ??= new($"{change.Index} did not accept the record at {change.Record.FormatLocation()}: {result}{HintFor(result)}");
                return false;
        }
    }
}
