using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Client.Consumer;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Exports records as JSON Lines or CSV, one record at a time.</summary>
internal static class RecordFile
{
    private const int FlushedAt = 64 * 1024;

    // The output is a file, not HTML, so non-ASCII characters need no escaping.
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static async Task WriteAsync(IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> records, bool isCsv, PipeWriter output, CancellationToken stop)
    {
        // The byte order mark makes spreadsheets detect UTF-8.
        if (isCsv)
            Write(output, "\uFEFFpartition,offset,time,key,value,headers\r\n");
        await foreach (var record in records.WithCancellation(stop))
        {
            if (isCsv)
                WriteCsv(output, record);
            else
                WriteJson(output, record);
            if (output.UnflushedBytes > FlushedAt)
                await output.FlushAsync(stop);
        }
        await output.FlushAsync(stop);
    }

    private static void WriteJson(PipeWriter output, ConsumeResult<byte[]?, byte[]?> record)
    {
        using (var json = new Utf8JsonWriter(output, Plain))
        {
            json.WriteStartObject();
            json.WriteNumber("partition", record.Partition);
            json.WriteNumber("offset", record.Offset);
            json.WriteNumber("timestamp", record.Timestamp);
            Write(json, "key", record.Key);
            Write(json, "value", record.Value);
            json.WriteStartArray("headers");
            foreach (var header in record.Headers)
            {
                json.WriteStartObject();
                json.WriteString("key", header.Key);
                Write(json, "value", header.Value?.ToArray());
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        }
        output.Write("\n"u8);
    }

    private static void Write(Utf8JsonWriter json, string name, byte[]? bytes)
    {
        var content = PayloadFormatter.Of(bytes, int.MaxValue);
        json.WritePropertyName(name);
        switch (content.Kind)
        {
            case ContentKind.Null:
                json.WriteNullValue();
                break;
            case ContentKind.Json:
                // Rewrite the JSON on one line, because line breaks would split the record.
                using (var value = JsonDocument.Parse(bytes))
                    value.RootElement.WriteTo(json);
                break;
            case ContentKind.Binary:
                json.WriteStartObject();
                json.WriteBase64String("base64", bytes);
                json.WriteEndObject();
                break;
            case ContentKind.Number:
                json.WriteRawValue(content.Text);
                break;
            default:
                json.WriteStringValue(content.Text);
                break;
        }
    }

    private static void WriteCsv(PipeWriter output, ConsumeResult<byte[]?, byte[]?> record)
    {
        var time =
            record.Timestamp < 0
                ? ""
                : DateTimeOffset.FromUnixTimeMilliseconds(record.Timestamp).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        var headers = string.Join("; ", record.Headers.Select(header => $"{header.Key}={PayloadFormatter.Of(header.Value?.ToArray(), int.MaxValue).Text}"));
        string[] cells = [PayloadFormatter.Of(record.Key, int.MaxValue).Text, PayloadFormatter.Of(record.Value, int.MaxValue).Text, headers];
        Write(output, string.Create(CultureInfo.InvariantCulture, $"{record.Partition},{record.Offset},{time},{string.Join(',', cells.Select(Cell))}\r\n"));
    }

    // Prevents formula injection: spreadsheets evaluate cells that start with these characters.
    private static string Cell(string text)
    {
        if (
            text.Length > 0
            && text[0] is '=' or '+' or '-' or '@' or '\t' or '\r' or '\n'
            && !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
        )
            text = "'" + text;
        return text.AsSpan().IndexOfAny(",\"\r\n") >= 0 ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }

    private static void Write(PipeWriter output, string text) => Encoding.UTF8.GetBytes(text, output);
}
