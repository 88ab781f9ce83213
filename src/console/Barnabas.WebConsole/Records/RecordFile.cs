using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Exports records as JSON Lines or CSV, one record at a time. Not thread-safe.</summary>
internal sealed class RecordFile : IDisposable
{
    private const int FlushedAt = 64 * 1024;
    private const int MaxQuotedBytes = 4096;

    // The output is a file, not HTML, so non-ASCII characters need no escaping.
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };
    private static readonly JsonEncodedText Partition = JsonEncodedText.Encode("partition");
    private static readonly JsonEncodedText Offset = JsonEncodedText.Encode("offset");
    private static readonly JsonEncodedText Timestamp = JsonEncodedText.Encode("timestamp");
    private static readonly JsonEncodedText Key = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Value = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText Headers = JsonEncodedText.Encode("headers");

    private readonly PipeWriter _output;
    private readonly bool _isCsv;
    private readonly ArrayBufferWriter<byte> _lines = new();
    private readonly Utf8JsonWriter _json;

    public RecordFile(PipeWriter output, bool isCsv)
    {
        (_output, _isCsv, _json) = (output, isCsv, new(_lines, Plain));
        // The byte order mark makes spreadsheets detect UTF-8.
        if (isCsv)
            Write("\uFEFFpartition,offset,time,key,value,headers\r\n");
    }

    public bool IsFull => _lines.WrittenCount > FlushedAt;

    public void Write(DecodedRecord record)
    {
        if (_isCsv)
            WriteCsv(record);
        else
            WriteJson(record);
    }

    /// <summary>Writes a record whose key and value need no decoding, without copying it. Returns false if a part of it is not text, or for CSV.</summary>
    public bool TryWrite(int partition, in RecordView record)
    {
        if (_isCsv || !PayloadFormatter.IsText(record.KeyBytes.Span) || !PayloadFormatter.IsText(record.ValueBytes.Span))
            return false;
        foreach (var header in record.Headers)
        {
            if (!PayloadFormatter.IsText(header.KeyBytes.Span) || !PayloadFormatter.IsText(header.Value.GetValueOrDefault().Span))
                return false;
        }
        BeginLine(partition, record.Offset, record.Timestamp);
        WriteText(Key, record.Key);
        WriteText(Value, record.Value);
        _json.WriteStartArray(Headers);
        foreach (var header in record.Headers)
        {
            _json.WriteStartObject();
            WriteText(Key, header.KeyBytes);
            WriteText(Value, header.Value);
            _json.WriteEndObject();
        }
        EndLine();
        return true;
    }

    /// <summary>Writes the line that ends an incomplete export. It is not a valid record, so that an import fails.</summary>
    public Task WriteErrorAsync(string reason)
    {
        reason = reason.ReplaceLineEndings(" ");
        Write("ERROR: The export is incomplete. " + (_isCsv ? CsvCell.EscapeLine(reason) + "\r\n" : reason + "\n"));
        return FlushAsync(CancellationToken.None);
    }

    public async Task FlushAsync(CancellationToken stop)
    {
        _output.Write(_lines.WrittenSpan);
        _lines.ResetWrittenCount();
        await _output.FlushAsync(stop);
    }

    public void Dispose() => _json.Dispose();

    // A guess or a failed deserialization must not replace the data.
    private static bool IsExportedAsBytes(Payload payload) => payload.Kind == ContentKind.Binary || payload.IsGuess || payload.Error is not null;

    private static string? ToText(Payload payload) =>
        payload.Bytes is null ? null
        : IsExportedAsBytes(payload) || payload.HasUnknownFields ? "0x" + Convert.ToHexString(payload.Bytes)
        : payload.Text;

    private void WriteJson(DecodedRecord record)
    {
        BeginLine(record.Source.Partition, record.Source.Offset, record.Source.Timestamp);
        Write(Key, record.Key);
        Write(Value, record.Value);
        _json.WriteStartArray(Headers);
        foreach (var header in record.Source.Headers)
        {
            _json.WriteStartObject();
            _json.WriteString(Key, header.Key);
            Write(Value, PayloadFormatter.Detect(header.Value?.ToArray(), detectsJson: false));
            _json.WriteEndObject();
        }
        EndLine();
    }

    private void BeginLine(int partition, long offset, long timestamp)
    {
        _json.WriteStartObject();
        _json.WriteNumber(Partition, partition);
        _json.WriteNumber(Offset, offset);
        _json.WriteNumber(Timestamp, timestamp);
    }

    private void EndLine()
    {
        _json.WriteEndArray();
        _json.WriteEndObject();
        _json.Flush();
        _json.Reset();
        _lines.Write("\n"u8);
    }

    private void Write(JsonEncodedText name, Payload payload)
    {
        if (IsExportedAsBytes(payload))
        {
            _json.WriteStartObject(name);
            _json.WriteBase64String("base64", payload.Bytes);
            if (payload.Error is not null)
                _json.WriteString("error", payload.Error);
            _json.WriteEndObject();
        }
        else if (payload.Format is null)
            WriteText(name, payload.Bytes?.AsMemory());
        else
        {
            _json.WriteString(name.Value + "Format", payload.Format);
            _json.WritePropertyName(name);
            if (payload.Kind == ContentKind.Text)
                _json.WriteStringValue(payload.Text);
            else
                _json.WriteRawValue(payload.Text, skipInputValidation: true);
            if (payload.HasUnknownFields)
                _json.WriteBase64String(name.Value + "WithUnknownFields", payload.Bytes);
        }
    }

    // JSON is a string too. Otherwise, readers would lose its spaces, escapes and digits, and could mistake it for binary data.
    private void WriteText(JsonEncodedText name, ReadOnlyMemory<byte>? utf8)
    {
        var text = utf8.GetValueOrDefault().Span;
        _json.WritePropertyName(name);
        if (utf8 is null)
            _json.WriteNullValue();
        else if (text.Length <= MaxQuotedBytes && !text.ContainsAnyExceptInRange((byte)' ', (byte)'~'))
            WritePrintable(text);
        else
            _json.WriteStringValue(text);
    }

    // The writer's encoder is slow for text with many quotes, such as JSON.
    private void WritePrintable(ReadOnlySpan<byte> ascii)
    {
        Span<byte> quoted = stackalloc byte[(2 * ascii.Length) + 2];
        var length = 0;
        quoted[length++] = (byte)'"';
        foreach (var next in ascii)
        {
            if (next is (byte)'"' or (byte)'\\')
                quoted[length++] = (byte)'\\';
            quoted[length++] = next;
        }
        quoted[length++] = (byte)'"';
        _json.WriteRawValue(quoted[..length], skipInputValidation: true);
    }

    private void WriteCsv(DecodedRecord record)
    {
        var source = record.Source;
        var time =
            source.Timestamp < 0 ? null
            : source.Timestamp > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? source.Timestamp.ToString(CultureInfo.InvariantCulture)
            : DateTimeOffset.FromUnixTimeMilliseconds(source.Timestamp).ToString("O", CultureInfo.InvariantCulture)[.."yyyy-MM-ddTHH:mm:ss.fff".Length] + "Z";
        var headers =
            source.Headers.Count == 0
                ? null
                : string.Join("; ", record.Headers.Select(header => ToText(header.Value) is { } value ? $"{header.Name}={value}" : header.Name));
        Write(string.Create(CultureInfo.InvariantCulture, $"{source.Partition},{source.Offset}"));
        foreach (var cell in (ReadOnlySpan<string?>)[time, ToText(record.Key), ToText(record.Value), headers])
        {
            _lines.Write(","u8);
            Write(CsvCell.Format(cell));
        }
        _lines.Write("\r\n"u8);
    }

    private void Write(string text) => Encoding.UTF8.GetBytes(text, _lines);
}
