using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Schemas;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Tests the bytes of a fetched record, so that a search copies and decodes only the few that may match. It excludes a record only if it is outside the time
/// range, or if <see cref="RecordFilter"/> cannot match its decoded form. Not thread-safe.
/// </summary>
/// <param name="query">The search.</param>
/// <param name="hasRegistry">Whether <see cref="RecordDecoder"/> looks for schema IDs.</param>
/// <param name="file">The file of an export, or null.</param>
internal sealed class RecordScreen(RecordQuery query, bool hasRegistry, RecordFile? file)
{
    private static readonly byte[] KeyIdHeader = Encoding.UTF8.GetBytes(SchemaId.HeaderName(isKey: true));
    private static readonly byte[] ValueIdHeader = Encoding.UTF8.GetBytes(SchemaId.HeaderName(isKey: false));

    private readonly RecordFilter _filter = query.Filter;
    private readonly bool _isOfCoordinator = CoordinatorPayloads.Decodes(query.Topic);

    /// <summary>Adds a copy of the record to the candidates, unless it cannot match, or the file takes it as it is.</summary>
    public void Collect(TopicPartition partition, in RecordView record, List<ConsumeResult<byte[]?, byte[]?>> candidates)
    {
        if (!query.Times.Contains(record.Timestamp) || Excludes(record))
            return;
        // A record must not overtake the candidates.
        if (file is not null && candidates.Count == 0 && MatchesAsItIs(record) && file.TryWrite(partition.Partition, record))
            return;
        var headers = record.Headers.ToArray();
        // The values of the headers are views of the fetched data.
        for (var at = 0; at < headers.Length; at++)
        {
            if (headers[at].Value is { } value)
                headers[at] = new(headers[at].Key, value.ToArray());
        }
        candidates.Add(new(partition, record.Offset, record.Key?.ToArray(), record.Value?.ToArray(), record.Timestamp, headers));
    }

    private bool MatchesAsItIs(in RecordView record) =>
        _filter is { Text: null, KeyText: null, Path: null, Key: null }
        && IsPlain(record, record.KeyBytes.Span, query.KeyFormat, KeyIdHeader)
        && IsPlain(record, record.ValueBytes.Span, query.ValueFormat, ValueIdHeader)
        && !ConnectRecords.MayMask(record.KeyBytes.Span);

    private bool Excludes(in RecordView record)
    {
        var key = record.KeyBytes.Span;
        var isKeyPlain = IsPlain(record, key, query.KeyFormat, KeyIdHeader);
        if (isKeyPlain && (_filter.KeyText?.IsInDetected(key) == false || (_filter.Key?.Matches(key) == false && PayloadFormatter.IsText(key))))
            return true;
        var value = record.ValueBytes.Span;
        if (!IsPlain(record, value, query.ValueFormat, ValueIdHeader) || ConnectRecords.MayMask(key))
            return false;
        return _filter.Path?.Screen.Excludes(value) == true
            || (isKeyPlain && _filter.Text is { } text && !text.IsInDetected(value) && !text.IsInDetected(key) && !IsInHeaders(record, text));
    }

    private static bool IsInHeaders(in RecordView record, TextMatcher text)
    {
        foreach (var header in record.Headers)
        {
            if (text.IsInUtf8(header.KeyBytes.Span) || text.IsInDetected(header.Value.GetValueOrDefault().Span))
                return true;
        }
        return false;
    }

    // Whether the decoder shows the bytes as they are.
    private bool IsPlain(in RecordView record, ReadOnlySpan<byte> bytes, PayloadFormat format, byte[] idHeader)
    {
        if (format != PayloadFormat.Auto)
            return format == PayloadFormat.String && PayloadFormatter.IsText(bytes);
        if (_isOfCoordinator || !hasRegistry)
            return !_isOfCoordinator;
        foreach (var header in record.Headers)
        {
            if (header.KeyBytes.Span.SequenceEqual(idHeader))
                return false;
        }
        return bytes is not [0 or 1, ..];
    }
}
