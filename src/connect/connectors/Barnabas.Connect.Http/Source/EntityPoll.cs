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
    private readonly string _entity;
    private readonly SemaphoreSlim _slots;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Dictionary<string, object?> _partition;
    private readonly SourcePartitions _partitions;
    private readonly Action<string> _skip;
    private readonly string _topic;
    private readonly HttpMethod _method;
    private readonly TimeSpan _interval;
    private HashSet<string> _lastPage = [];
    private RecordOffset _offset;
    private long? _began;

    public EntityPoll(
        HttpSourceConfig config,
        HttpEndpoint endpoint,
        ValueReader values,
        string entity,
        RecordOffset offset,
        SemaphoreSlim slots,
        SourceTaskContext context
    )
    {
        _config = config;
        _endpoint = endpoint;
        _values = values;
        _entity = entity;
        _offset = offset;
        _slots = slots;
        (_time, _logger, _partitions, _skip) = (context.Time, context.Logger, context.Partitions, context.Skip);
        _partition = PartitionOf(entity);
        _topic = new UrlTemplate(config.Values.GetString("topic.name.pattern")).Fill(entity, "", isUrl: false);
        _method = HttpMethod.Parse(config.Values.GetString("http.request.method").ToUpperInvariant());
        _interval = config.Values.GetMilliseconds("request.interval.ms");
    }

    public static Dictionary<string, object?> PartitionOf(string entity) => new() { [HttpSourceConnector.EntityField] = entity };

    /// <summary>Waits until the next request is due, sends it, and returns the new records.</summary>
    /// <exception cref="ConnectException">The request fails and errors are not ignored.</exception>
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
            var records = response.IsUnchanged ? [] : Take(call.Url, response);
            _partitions.Resume(_partition);
            return records;
        }
        catch (HttpFailureException error)
            when ((_endpoint.WaitsFor(error) || (error.Status == 404 && _entity.Length > 0)) && !_config.Values.IsGiven("behavior.on.error"))
        {
            var backoff = _partitions.Pause(_partition, $"{Redirects.DisplayUrl(call.Url)} could not be read: {error.Message}");
            await Task.Delay(_endpoint.Delays.After(1, error.RetryAfter) is var delay && delay > backoff ? delay : backoff, _time, cancellationToken);
            return [];
        }
        catch (Exception error) when (error is HttpFailureException or DataException)
        {
            var url = Redirects.DisplayUrl(call.Url);
            if (!_config.IgnoresErrors)
                throw new ConnectException($"{url} could not be read: {error.Message}", error);
            _partitions.Pause(_partition, $"{url} could not be read: {error.Message}");
            HttpLogMessages.AnswerIgnored(_logger, url, error.Message);
            _skip($"A request to {url} {(error is DataException ? "returned an invalid response" : "failed")}, and behavior.on.error is IGNORE.");
            return [];
        }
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
        return new HttpCall(_method, page, body is null ? default(ReadOnlyMemory<byte>?) : body, "application/json")
        {
            KnownTag = _config.Mode == OffsetMode.ETag ? _offset.Tag : null,
            ReadsResponseBody = true,
            IsCrossOrigin = !Redirects.IsSameServer(first, page),
        };
    }

    private List<SourceRecord> Take(Uri requestUri, HttpCallResult response)
    {
        string? next = null;
        var taken =
            response.Body.Length == 0
                ? []
                : _values.Read(
                    ResponseEncoding.ToUtf8(response.Body, response.Charset),
                    _config.Mode == OffsetMode.Increasing ? _offset.Value : null,
                    out next
                );
        var isEmpty = taken.Count == 0;
        if (_config.Mode is OffsetMode.Chaining or OffsetMode.CursorPagination or OffsetMode.Increasing)
            taken = WithoutRepeated(taken);
        var following = _config.Mode == OffsetMode.CursorPagination ? PageAfter(requestUri, _config.Next is null ? response.Next : next) : null;
        if (following is not null)
        {
            // Only the last page is polled repeatedly. Earlier pages are requested once, without delay.
            _lastPage = [];
            if (!isEmpty)
                _began = null;
        }

        var records = new List<SourceRecord>(taken.Count);
        var timestamp = _time.GetUtcNow().ToUnixTimeMilliseconds();
        for (var i = 0; i < taken.Count; i++)
        {
            // A tag marks the whole response as read, so only its last record may carry it.
            _offset = _config.Mode switch
            {
                OffsetMode.ETag when i == taken.Count - 1 => new RecordOffset(null, response.Tag),
                OffsetMode.Increasing or OffsetMode.Chaining when taken[i].Defect is null => new RecordOffset(taken[i].Offset, null),
                OffsetMode.CursorPagination when i == taken.Count - 1 => following ?? _offset,
                OffsetMode.SimpleIncrementing => new RecordOffset(Count() + 1, null),
                _ => _offset,
            };
            records.Add(
                new SourceRecord
                {
                    Topic = _topic,
                    KeySchema = _entity.Length == 0 ? null : Schema.String,
                    Key = _entity.Length == 0 ? null : _entity,
                    ValueSchema = taken[i].Schema,
                    Value = taken[i].Value,
                    Defect = taken[i].Defect,
                    Timestamp = timestamp,
                    SourcePartition = _partition,
                    SourceOffset = _offset.ToMap(),
                }
            );
        }

        if (taken.Count == 0 && _config.Mode == OffsetMode.ETag && response.Tag is not null)
            _offset = new RecordOffset(null, response.Tag);
        if (taken.Count == 0 && following is not null)
            _offset = following;
        return records;
    }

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
        var fresh = page.Where(record => !_lastPage.Contains(record.Json)).ToList();
        _lastPage = [.. page.Select(record => record.Json).Where(json => json.Length > 0)];
        return fresh;
    }

    private long Count()
    {
        if (_offset.Value is long count)
            return count;
        return long.TryParse(_config.Values.GetString("http.initial.offset"), out var initial) ? initial : 0;
    }
}
