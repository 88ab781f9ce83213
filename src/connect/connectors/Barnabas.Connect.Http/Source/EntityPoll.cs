using System.Security.Cryptography;
using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Http.Requests;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Http.Source;

/// <summary>Polls one entity, one request at a time, and tracks its offset.</summary>
internal sealed class EntityPoll
{
    private readonly HttpSourceConfig _config;
    private readonly HttpEndpoint _endpoint;
    private readonly ValueReader _values;
    private readonly EntityWarnings _warnings;
    private readonly IncreasingOffsets _increasing;
    private readonly string _entity;
    private readonly SemaphoreSlim _slots;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Dictionary<string, object?> _partition;
    private readonly SourcePartitions _partitions;
    private readonly Action<string> _skip;
    private readonly Action<string> _discard;
    private readonly string _topic;
    private readonly HttpMethod _method;
    private readonly TimeSpan _interval;
    private List<string> _lastPage;
    private byte[]? _lastInvalidHash;
    private RecordOffset _offset;
    private long? _began;

    public EntityPoll(
        HttpSourceConfig config,
        HttpEndpoint endpoint,
        ValueReader values,
        EntityWarnings warnings,
        string entity,
        RecordOffset offset,
        SemaphoreSlim slots,
        SourceTaskContext context
    )
    {
        _config = config;
        _endpoint = endpoint;
        _values = values;
        _warnings = warnings;
        _increasing = new IncreasingOffsets(config.Ids, config.SendsOffset);
        _entity = entity;
        _offset = offset;
        _lastPage = config.Mode == OffsetMode.Increasing ? [] : [.. offset.Seen?.Where(hash => hash.Length > 0) ?? []];
        _slots = slots;
        (_time, _logger, _partitions, _skip, _discard) = (context.Time, context.Logger, context.Partitions, context.Skip, context.Discard);
        _partition = PartitionOf(entity);
        _topic = new UrlTemplate(config.Values.GetString("topic.name.pattern")).Fill(entity, "", isUrl: false);
        _method = HttpMethod.Parse(config.Values.GetString("http.request.method").ToUpperInvariant());
        _interval = config.Values.GetMilliseconds("request.interval.ms");
    }

    private bool HasErrorBehavior => _config.Values.IsGiven("behavior.on.error");

    public static Dictionary<string, object?> PartitionOf(string entity) => new() { [HttpSourceConnector.EntityField] = entity };

    /// <summary>Waits until the next request is due, sends it, and returns the new records.</summary>
    /// <exception cref="ConnectException">The failure must fail the task.</exception>
    public async Task<IReadOnlyList<SourceRecord>> RunAsync(CancellationToken cancellationToken)
    {
        await Task.Yield();
        if (_began is { } began && _interval - _time.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
            await Task.Delay(left, _time, cancellationToken);
        _began = _time.GetTimestamp();
        var call = CallNow();
        try
        {
            var response = await _endpoint.SendAsync(call, _slots, reason => _partitions.Pause(_partition, reason), cancellationToken);
            return Process(call.Url, response);
        }
        catch (HttpFailureException error) when (!HasErrorBehavior && (_endpoint.WaitsFor(error) || (!error.IsOutage && _entity.Length > 0)))
        {
            var backoff = _partitions.Pause(_partition, ReasonOf(call.Url, error));
            await Task.Delay(_endpoint.Delays.After(1, error.RetryAfter) is var delay && delay > backoff ? delay : backoff, _time, cancellationToken);
            return [];
        }
        catch (HttpFailureException error)
        {
            if (!_config.IgnoresErrors)
                throw new ConnectException(ReasonOf(call.Url, error), error);
            var url = Redirects.DisplayUrl(call.Url);
            _partitions.Pause(_partition, ReasonOf(call.Url, error));
            HttpLogMessages.AnswerIgnored(_logger, url, error.Message);
            _skip($"A request to {url} failed, and behavior.on.error is IGNORE.");
            return [];
        }
    }

    private static string ReasonOf(Uri url, Exception error) => $"{Redirects.DisplayUrl(url)} could not be read: {error.Message}";

    private List<SourceRecord> Process(Uri url, HttpCallResult response)
    {
        try
        {
            var records = response.IsUnchanged ? [] : Take(url, response);
            _lastInvalidHash = null;
            _partitions.Resume(_partition);
            return records;
        }
        catch (DataException error)
        {
            return _config.ContinuesAfterInvalidResponse ? ReportInvalid(url, response, error) : throw new ConnectException(ReasonOf(url, error), error);
        }
    }

    private List<SourceRecord> ReportInvalid(Uri url, HttpCallResult response, DataException error)
    {
        _partitions.Pause(_partition, ReasonOf(url, error));

        // The offset has not moved, so the same response can recur. Without offsets, every response is a new record.
        var (previous, hash) = (_lastInvalidHash, _lastInvalidHash = SHA256.HashData(response.Body.Span));
        if (_config.Mode != OffsetMode.None && hash.AsSpan().SequenceEqual(previous))
            return [];
        if (_config.ToleratesErrors)
        {
            var invalid = new ExtractedRecord(Schema.Bytes, response.Body.ToArray(), null, "") { Defect = ReasonOf(url, error) };
            return [ToRecord(invalid, _time.GetUtcNow().ToUnixTimeMilliseconds(), _offset.ToMap())];
        }

        if (_config.IgnoresErrors)
            HttpLogMessages.AnswerIgnored(_logger, Redirects.DisplayUrl(url), error.Message);
        _discard($"{Redirects.DisplayUrl(url)} returned an invalid response. To keep such responses, set errors.tolerance=all and a dead letter topic.");
        return [];
    }

    private HttpCall CallNow()
    {
        var offset = _offset.Value is null ? _config.Values.GetString("http.initial.offset") : _offset.Text;
        if (offset.Length == 0 && _config.Mode == OffsetMode.SimpleIncrementing)
            offset = "0";
        var url = _config.Url.Fill(_entity, offset, isUrl: true);
        var parameters = new UrlTemplate(_config.Values.GetString("http.request.parameters")).Fill(_entity, offset, isUrl: true);
        if (parameters.Length > 0)
            url += (url.Contains('?', StringComparison.Ordinal) ? "&" : "?") + parameters;
        var body = _method == HttpMethod.Post ? Encoding.UTF8.GetBytes(_config.Body.Fill(_entity, offset)) : null;
        var first = new Uri(url);
        var page = _config.Mode == OffsetMode.CursorPagination && !_config.SendsOffset && _offset.Value is string address ? new Uri(address) : first;
        return new HttpCall(_method, page, body is null ? null : () => new ReadOnlyMemoryContent(body), "application/json")
        {
            KnownTag = _config.Mode == OffsetMode.ETag ? _offset.Tag : null,
            ReadsResponseBody = true,
            IsCrossOrigin = !Redirects.IsSameServer(first, page),
        };
    }

    private List<SourceRecord> Take(Uri requestUri, HttpCallResult response)
    {
        string? next = null;
        IncreasingOffsets.Selection? selection = null;
        var taken =
            response.Body.Length == 0
                ? []
                : _values.Read(
                    ResponseText.ToUtf8(response.Body, _config.Charset ?? response.Charset),
                    records => selection = _increasing.Select(records, _offset),
                    out next
                );
        var following = _config.Mode == OffsetMode.CursorPagination ? PageAfter(requestUri, _config.Next is null ? response.Next : next) : null;

        // The response is valid, so the state may change.
        _warnings.Report(_entity, selection?.Warning);
        var isEmpty = taken.Count == 0;
        if (_config.Mode is OffsetMode.Chaining or OffsetMode.CursorPagination or OffsetMode.Increasing)
            taken = WithoutRepeated(taken);
        if (!_config.ToleratesErrors)
            taken = SkipDefects(requestUri, taken);
        if (following is not null)
        {
            // Only the last page is polled repeatedly. Earlier pages are requested once, without delay.
            _lastPage = [];
            if (!isEmpty)
                _began = null;
        }

        return ToRecords(
            taken,
            _config.Mode switch
            {
                OffsetMode.ETag when taken.Count > 0 || response.Tag is not null => new RecordOffset(null, response.Tag),
                OffsetMode.Increasing => selection?.Reached ?? _offset,
                OffsetMode.Chaining when taken.Count > 0 => ChainedOffset(taken) with { Seen = [.. _lastPage] },
                OffsetMode.CursorPagination => following ?? _offset with { Seen = [.. _lastPage] },
                OffsetMode.SimpleIncrementing when taken.Count > 0 => new RecordOffset(Count() + taken.Count, null),
                _ => _offset,
            }
        );
    }

    // A tag or a list of hashes marks the whole response as read, so only its last record may carry it. The worker commits whole polls.
    private List<SourceRecord> ToRecords(IReadOnlyList<ExtractedRecord> taken, RecordOffset reached)
    {
        var records = new List<SourceRecord>(taken.Count);
        var timestamp = _time.GetUtcNow().ToUnixTimeMilliseconds();
        Dictionary<string, object?>? previous = null;
        foreach (var record in taken)
        {
            var offset =
                records.Count == taken.Count - 1 ? reached.ToMap()
                : _config.Mode == OffsetMode.SimpleIncrementing ? new RecordOffset(Count() + records.Count + 1, null).ToMap()
                : previous ??= _offset.ToMap();
            records.Add(ToRecord(record, timestamp, offset));
        }

        _offset = reached;
        return records;
    }

    private List<ExtractedRecord> SkipDefects(Uri url, IReadOnlyList<ExtractedRecord> page)
    {
        foreach (var record in page.Where(record => record.Defect is not null))
            _discard($"{Redirects.DisplayUrl(url)}: {record.Defect!.TrimEnd('.')}. To keep such records, set errors.tolerance=all and a dead letter topic.");
        return [.. page.Where(record => record.Defect is null)];
    }

    private RecordOffset ChainedOffset(IReadOnlyList<ExtractedRecord> page)
    {
        var values = page.Where(record => record.Defect is null).Select(record => record.Offset).ToList();
        if (OffsetKind.FindLastValid(_offset.Value, values) is { } last)
            return new RecordOffset(last, null);
        _warnings.Report(_entity, OffsetKind.MismatchWarning);
        return _offset;
    }

    private SourceRecord ToRecord(ExtractedRecord record, long timestamp, Dictionary<string, object?> offset) =>
        new()
        {
            Topic = _topic,
            KeySchema = _entity.Length == 0 ? null : Schema.String,
            Key = _entity.Length == 0 ? null : _entity,
            ValueSchema = record.Schema,
            Value = record.Value,
            Defect = record.Defect,
            Timestamp = timestamp,
            SourcePartition = _partition,
            SourceOffset = offset,
        };

    // Returns null if there is no next page or it is the current page.
    private RecordOffset? PageAfter(Uri requestUri, string? next)
    {
        if (string.IsNullOrEmpty(next))
            return null;
        if (!_config.SendsOffset)
        {
            if (!Uri.TryCreate(requestUri, next, out var page) || page.Scheme is not ("http" or "https"))
                throw new DataException($"the next page is '{next}', which is not a URL; to send it as a cursor, add a parameter with ${{offset}}");
            // Many servers behind a proxy assume that the request used http.
            if (page.Scheme != requestUri.Scheme && page.Host == requestUri.Host)
                page = new UriBuilder(page) { Scheme = requestUri.Scheme, Port = requestUri.Port }.Uri;
            next = page.AbsoluteUri;
        }

        return next == _offset.Text ? null : new RecordOffset(next, null);
    }

    // Some servers return the record at the requested offset, or the whole page, again.
    private IReadOnlyList<ExtractedRecord> WithoutRepeated(IReadOnlyList<ExtractedRecord> page)
    {
        if (page.Count == 0)
            return page;
        var hashes = page.Select(record => record.Json.Length == 0 ? "" : RecordOffset.HashOf(record.Json)).ToList();
        var unmatched = _lastPage.CountBy(hash => hash).ToDictionary();

        // Bad records often lack the field that would distinguish them, so each hash matches only one of them.
        var fresh = page.Where((record, index) => !unmatched.ContainsKey(hashes[index]) || (record.Defect is not null && unmatched[hashes[index]]-- <= 0))
            .ToList();

        // The last records are the most likely to recur, so they come first in case the stored list is truncated.
        _lastPage = [.. hashes.Where(hash => hash.Length > 0).Reverse()];
        return fresh;
    }

    private long Count()
    {
        if (_offset.Value is long count)
            return count;
        return long.TryParse(_config.Values.GetString("http.initial.offset"), out var initial) ? initial : 0;
    }
}
