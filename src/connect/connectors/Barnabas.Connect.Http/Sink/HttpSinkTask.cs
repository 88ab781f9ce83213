using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Http.Requests;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Http.Sink;

/// <summary>
/// Sends records in order, batching consecutive records with the same URL. The worker retries a failed put and keeps polling meanwhile.
/// <c>errors.tolerance</c> applies only to a record that is the cause of a failure.
/// </summary>
public sealed class HttpSinkTask : SinkTask
{
    private const int MaxProbes = 10;

    // The remaining requests of the current batch, the next one on top. A repeated put continues with them.
    private readonly Stack<Part> _parts = [];
    private HttpSinkConfig? _config;
    private HttpEndpoint? _endpoint;
    private BodyWriter? _body;
    private SinkTaskContext? _context;
    private HttpMethod _method = HttpMethod.Post;
    private IReadOnlyList<SinkRecord> _records = [];
    private long _putStartedAt;
    private int _maxBatchSize;
    private int _attempt;
    private int _waits;

    // Whether the server accepted a request of the current put, and no record was reported since.
    private bool _followsSuccess;

    private bool IsTimeSliceOver => _context!.Time.GetElapsedTime(_putStartedAt) >= _context.PutTimeSlice;

    /// <inheritdoc/>
    public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _context = context;
        _config = new HttpSinkConfig(configs);
        if (SinkUrl.HasKey(_config.Values.GetString(HttpSinkConfig.UrlKey)))
            context.Truncations?.Configure(_ => TruncationHandling.Skip);
        _method = HttpMethod.Parse(_config.Values.GetString("request.method").ToUpperInvariant());
        _maxBatchSize = _config.Values.GetInt("batch.max.size");
        _body = new BodyWriter(_config);
        _endpoint = new HttpEndpoint(_config.Values, _config.Headers, context.Time, context.Logger);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        (_records, _putStartedAt) = (records, _context!.Time.GetTimestamp());
        if (_parts.Count > 0)
        {
            // A repeated put lacks the records that were acknowledged, and those of closed partitions.
            var remaining = records.Select(IdOf).ToHashSet();
            foreach (var part in _parts)
                part.Items.RemoveAll(item => !remaining.Contains(IdOf(item.Record)));
        }

        if (await SendRecordsAsync(cancellationToken))
            (_records, _followsSuccess) = ([], false);
        else
            (_context.IsPutIncomplete, _context.RetryDelay) = (true, TimeSpan.Zero);
    }

    /// <inheritdoc/>
    public override Task CloseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        // The records of these partitions may be consumed again, and must then be sent in their turn.
        if (partitions.Count > 0)
        {
            _parts.Clear();
            _followsSuccess = false;
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task StopAsync()
    {
        _endpoint?.Dispose();
        return Task.CompletedTask;
    }

    // After a truncation of the log, another record can have the same offset.
    private static (string Topic, int Partition, long Offset, long? Timestamp) IdOf(SinkRecord record) =>
        (record.OriginalTopic, record.OriginalPartition, record.Offset, record.Timestamp);

    private bool IsDone(SinkRecord record) => _context!.IsAcknowledged(record);

    // Returns false if the time slice ended before the last record.
    private async Task<bool> SendRecordsAsync(CancellationToken cancellationToken)
    {
        if (!await SendPartsAsync(cancellationToken))
            return false;
        List<Item> batch = [];
        for (var index = 0; index < _records.Count; index++)
        {
            if (IsDone(_records[index]))
                continue;
            var item = Prepare(index, out var error);
            if (error is not null)
                Report(_records[index], error);
            else if (item is null)
                _context!.Skip(_records[index], "The record is a tombstone, and behavior.on.null.values is ignore.");
            if (item is null)
            {
                _context!.Acknowledge(_records[index]);
                if (error is not null && IsTimeSliceOver)
                    return false;
                continue;
            }

            if (batch is [var first, ..] && (first.Url != item.Url || first.Value is null || item.Value is null || batch.Count >= _maxBatchSize))
            {
                _parts.Push(new Batch(batch, IsRetried: false));
                if (!await SendPartsAsync(cancellationToken) || IsTimeSliceOver)
                    return false;
                batch = [];
            }

            batch.Add(item);
        }

        _parts.Push(new Batch(batch, IsRetried: false));
        return await SendPartsAsync(cancellationToken);
    }

    // Returns false if the time slice ended before the last part. Sends at least one, so that every put makes progress.
    private async Task<bool> SendPartsAsync(CancellationToken cancellationToken)
    {
        while (_parts.TryPop(out var part))
        {
            if (part.Items.Count == 0)
                continue;
            await (
                part switch
                {
                    Batch batch => SendAsync(batch, cancellationToken),
                    Probing probing => ProbeAsync(probing, cancellationToken),
                    Recheck recheck => RecheckAsync(recheck, null, cancellationToken),
                }
            );
            if (_parts.Count > 0 && IsTimeSliceOver)
                return false;
        }

        return true;
    }

    // Null if the record is an ignored tombstone, or is invalid.
    private Item? Prepare(int index, out ConnectException? error)
    {
        var record = _records[index];
        error = null;
        if (record.Value is null && _config!.Values.GetString("behavior.on.null.values").ToUpperInvariant() is var behavior and not "DELETE")
        {
            if (behavior == "FAIL")
                error = new ConnectException($"{Named(record)} has no value, and behavior.on.null.values is fail.");
            return null;
        }

        try
        {
            var url = SinkUrl.For(_config!.Values.GetString(HttpSinkConfig.UrlKey), record, record.Value is null ? HttpMethod.Delete : _method);
            return new Item(record, url, record.Value is null ? null : Encode(record));
        }
        catch (DataException cause)
        {
            error = new ConnectException($"{Named(record)} cannot be sent: {cause.Message}", cause);
            return null;
        }
    }

    // A request stays in memory while the server is unavailable, so it keeps only the values that fit the task's share.
    private BodyValue Encode(SinkRecord record)
    {
        var bytes = _body!.ValueOf(record);
        var batchSize = Math.Min(_records.Count, _maxBatchSize + 1);
        return new(record, bytes.Length, (long)bytes.Length * batchSize <= _context!.Memory.BufferBytes ? bytes : null);
    }

    private async Task SendAsync(Batch part, CancellationToken cancellationToken)
    {
        var items = part.Items;
        items.RemoveAll(item => IsDone(item.Record));
        if (items.Count == 0)
            return;
        if (await TrySendAsync(items, cancellationToken) is not { } failure)
        {
            Accept(items);
            return;
        }

        var cause = _config!.CauseOf(failure.Status);
        var reason = ReasonFor(items, failure);
        var waits = cause == FailureCause.Endpoint && _endpoint!.WaitsFor(failure);
        if (waits || (failure.IsRetriable && _attempt < _endpoint!.Retries && (!part.IsRetried || cause == FailureCause.Endpoint)))
        {
            // An outage does not use up the retries of a later failure, whose cause may be a record.
            var attempt = waits ? ++_waits : ++_attempt;
            _parts.Push(part);
            _context!.RetryDelay = _endpoint!.Delays.After(attempt, failure.RetryAfter);
            throw new RetriableException(reason, failure);
        }

        var error = new ConnectException(reason, failure);
        if (_context!.Errants is null)
            throw error;
        if (cause == FailureCause.Endpoint)
            throw NotTolerated(error);
        _attempt = 0;
        if (items.Count > 1)
        {
            _parts.Push(new Batch(items[(items.Count / 2)..], part.IsRetried || failure.IsRetriable));
            _parts.Push(new Batch(items[..(items.Count / 2)], part.IsRetried || failure.IsRetriable));
        }
        else if (cause == FailureCause.Record)
        {
            Report(items[0].Record, error);
        }
        else
        {
            _parts.Push(new Probing(items, error, FailedProbes: 0));
        }
    }

    // Distinguishes an invalid record from an outage: the record is reported only if it fails again after the server has accepted a later one.
    private async Task ProbeAsync(Probing part, CancellationToken cancellationToken)
    {
        var (suspect, error) = (part.Items[0], part.Error);
        var probes = Enumerable
            .Range(0, _records.Count)
            .SkipWhile(index => IdOf(_records[index]) != IdOf(suspect.Record))
            .Skip(1)
            .Where(index => !IsDone(_records[index]))
            .Select(index => Prepare(index, out _))
            .OfType<Item>()
            .Take(MaxProbes)
            .ToList();
        if (probes.ElementAtOrDefault(part.FailedProbes) is { } probe)
        {
            if (await TrySendAsync([probe], cancellationToken) is not null)
                _parts.Push(part with { FailedProbes = part.FailedProbes + 1 });
            else
                await RecheckAsync(new Recheck([suspect, .. probes[..part.FailedProbes]], probe), error, cancellationToken);
            return;
        }

        // For the last record of a batch, the success just before it suffices.
        if (probes.Count == 0 && _followsSuccess)
        {
            Report(suspect.Record, error);
            return;
        }

        // The few later records may all be invalid too.
        if (probes.Count < MaxProbes && !_config!.Values.IsGiven("max.retries"))
        {
            _parts.Push(new Batch(part.Items, IsRetried: true));
            (_context!.IsReadAheadRequested, _context.RetryDelay) = (true, _endpoint!.Delays.After(++_waits, null));
            throw new RetriableException($"{error.Message} (only a later record can show whether this one is the cause)", error);
        }

        throw NotTolerated(error);
    }

    // Sends the first record again, and reports it if it fails again. It has a final error if it has used up its retries, unlike a failed probe.
    private async Task RecheckAsync(Recheck part, ConnectException? finalError, CancellationToken cancellationToken)
    {
        var first = part.Items[..1];
        if (await TrySendAsync(first, cancellationToken) is not { } failure)
        {
            // The outage has just ended. The probes are sent again in their turn, which restores the order.
            Accept(first);
        }
        else if (_config!.CauseOf(failure.Status) != FailureCause.Endpoint)
        {
            Report(first[0].Record, finalError ?? new ConnectException(ReasonFor(first, failure), failure));
            if (part.Items.Count > 1)
                _parts.Push(part with { Items = part.Items[1..] });
            else
                Accept([part.AcceptedProbe]);
        }
        else if (finalError is not null)
        {
            throw NotTolerated(finalError);
        }
    }

    // Returns null if the server accepted the request.
    private async Task<HttpFailureException?> TrySendAsync(List<Item> items, CancellationToken cancellationToken)
    {
        var call = items[0].Value is null
            ? new HttpCall(HttpMethod.Delete, items[0].Url, null, null)
            : new HttpCall(_method, items[0].Url, () => _body!.CreateContent(items.ConvertAll(item => item.Value!)), _body!.ContentType);
        try
        {
            await _endpoint!.SendOnceAsync(call, cancellationToken);
            return null;
        }
        catch (HttpFailureException failure)
        {
            return failure;
        }
    }

    private void Accept(List<Item> items)
    {
        foreach (var item in items)
            _context!.Acknowledge(item.Record);
        (_attempt, _waits, _followsSuccess) = (0, 0, true);
    }

    private void Report(SinkRecord record, ConnectException error)
    {
        if (_context!.Errants is null)
            throw error;
        HttpLogMessages.RecordReported(_context.Logger, record.Topic, error.Message);

        // The worker commits no offset until the report is stored.
        _ = _context.Errants.ReportAsync(record, error);
        _context.Acknowledge(record);
        _followsSuccess = false;
    }

    private static ConnectException NotTolerated(ConnectException error) =>
        new($"{error.Message} (errors.tolerance does not apply, because nothing shows that a record is the cause; see skip.on.status.codes)", error);

    private static string ReasonFor(List<Item> items, HttpFailureException failure) =>
        $"{Redirects.DisplayUrl(items[0].Url)} did not accept {items.Count} record(s): {failure.Message} ({Describe(items)})";

    private static string Named(SinkRecord record) => $"The record at {LocationOf(record)}";

    private static string Describe(List<Item> items) =>
        items.Count == 1 ? $"the record at {LocationOf(items[0].Record)}" : $"the first record is at {LocationOf(items[0].Record)}";

    private static string LocationOf(SinkRecord record) => record.FormatLocation();

    // A record that is ready to be sent. A null value is sent as a DELETE.
    private sealed record Item(SinkRecord Record, Uri Url, BodyValue? Value);

    private closed record Part(List<Item> Items);

    // The records of one request. IsRetried: they belong to a batch that has used up its retries.
    private sealed record Batch(List<Item> Items, bool IsRetried) : Part(Items);

    // A single record that failed. Later records are sent until the server accepts one.
    private sealed record Probing(List<Item> Items, ConnectException Error, int FailedProbes) : Part(Items);

    // The records that failed before the server accepted a later one. They are sent again one at a time.
    private sealed record Recheck(List<Item> Items, Item AcceptedProbe) : Part(Items);
}
