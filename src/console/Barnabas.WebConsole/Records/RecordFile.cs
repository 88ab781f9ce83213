using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Exports records as JSON Lines or CSV, one record at a time.</summary>
internal static class RecordFile
{
    private const int FlushedAt = 64 * 1024;
    private const int MaxQuotedBytes = 4096;

    // The output is a file, not HTML, so non-ASCII characters need no escaping.
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes the line that ends an incomplete export. It is not a valid record, so that an import fails.</summary>
    public static async Task WriteErrorAsync(string reason, bool isCsv, PipeWriter output)
    {
        reason = reason.ReplaceLineEndings(" ");
        Write(output, "ERROR: The export is incomplete. " + (isCsv ? CsvCell.EscapeLine(reason) + "\r\n" : reason + "\n"));
        await output.FlushAsync(CancellationToken.None);
    }

    public static async Task WriteAsync(IAsyncEnumerable<DecodedRecord> records, bool isCsv, PipeWriter output, CancellationToken stop)
    {
        // The byte order mark makes spreadsheets detect UTF-8.
        if (isCsv)
            Write(output, "\uFEFFpartition,offset,time,key,value,headers\r\n");
        await using var json = new Utf8JsonWriter(output, Plain);
        await foreach (var record in records.WithCancellation(stop))
        {
            if (isCsv)
                WriteCsv(output, record);
            else
                WriteJson(json, output, record);
            if (output.UnflushedBytes > FlushedAt)
                await output.FlushAsync(stop);
        }
        await output.FlushAsync(stop);
    }

    private static void WriteJson(Utf8JsonWriter json, PipeWriter output, DecodedRecord record)
    {
        json.Reset();
        json.WriteStartObject();
        json.WriteNumber("partition"u8, record.Source.Partition);
        json.WriteNumber("offset"u8, record.Source.Offset);
        json.WriteNumber("timestamp"u8, record.Source.Timestamp);
        Write(json, "key", record.Key);
        Write(json, "value", record.Value);
        json.WriteStartArray("headers"u8);
        foreach (var header in record.Source.Headers)
        {
            json.WriteStartObject();
            json.WriteString("key"u8, header.Key);
            Write(json, "value", PayloadFormatter.Detect(header.Value?.ToArray(), detectsJson: false));
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        output.Write("\n"u8);
    }

    // A guess or a failed deserialization must not replace the data.
    private static bool IsExportedAsBytes(Payload payload) => payload.Kind == ContentKind.Binary || payload.IsGuess || payload.Error is not null;

    private static void Write(Utf8JsonWriter json, string name, Payload payload)
    {
        if (IsExportedAsBytes(payload))
        {
            json.WriteStartObject(name);
            json.WriteBase64String("base64", payload.Bytes);
            if (payload.Error is not null)
                json.WriteString("error", payload.Error);
            json.WriteEndObject();
        }
        else if (payload.Format is null)
        {
            // JSON is a string too. Otherwise, readers would lose its spaces, escapes and digits, and could mistake it for binary data.
            json.WritePropertyName(name);
            if (payload.Bytes is { Length: <= MaxQuotedBytes } bytes && !bytes.AsSpan().ContainsAnyExceptInRange((byte)' ', (byte)'~'))
                WritePrintable(json, bytes);
            else
                json.WriteStringValue(ToText(payload));
        }
        else
        {
            json.WriteString(name + "Format", payload.Format);
            json.WritePropertyName(name);
            if (payload.Kind == ContentKind.Text)
                json.WriteStringValue(payload.Text);
            else
                json.WriteRawValue(payload.Text, skipInputValidation: true);
            if (payload.HasUnknownFields)
                json.WriteBase64String(name + "WithUnknownFields", payload.Bytes);
        }
    }

    // The writer's encoder is slow for text with many quotes, such as JSON.
    private static void WritePrintable(Utf8JsonWriter json, ReadOnlySpan<byte> ascii)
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
        json.WriteRawValue(quoted[..length], skipInputValidation: true);
    }

    private static void WriteCsv(PipeWriter output, DecodedRecord record)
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
        Write(output, string.Create(CultureInfo.InvariantCulture, $"{source.Partition},{source.Offset}"));
        foreach (var cell in (ReadOnlySpan<string?>)[time, ToText(record.Key), ToText(record.Value), headers])
        {
            output.Write(","u8);
            Write(output, CsvCell.Format(cell));
        }
        output.Write("\r\n"u8);
    }

    private static string? ToText(Payload payload) =>
        payload.Bytes is null ? null
        : IsExportedAsBytes(payload) || payload.HasUnknownFields ? "0x" + Convert.ToHexString(payload.Bytes)
        : payload.Text;

    private static void Write(PipeWriter output, string text) => Encoding.UTF8.GetBytes(text, output);
}
