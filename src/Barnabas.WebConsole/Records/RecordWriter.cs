using System.Text;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Writes records by hand, and others again.</summary>
internal sealed class RecordWriter(ProducerOptions options, ClientEnvironment environment)
{
    /// <exception cref="FormatException">Key or value has not the form that it should have.</exception>
    /// <exception cref="Protocol.KafkaException">The cluster does not answer, or refuses.</exception>
    public Task<DeliveryReport> WriteAsync(string topic, NewRecordForm record, CancellationToken stop) => WriteAsync(
        new ProducerRecord<byte[]?, byte[]?>(topic, BytesOf(record.Key, record.Form, isValue: false), BytesOf(record.Value, record.Form, isValue: true))
        {
            Partition = record.Partition,
            Headers = record.Headers is null
                ? null
                : [.. record.Headers.Select(
                    header => new RecordHeader(header.Key, header.Value is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(header.Value)))],
        }, stop);

    /// <summary>
    /// Writes a record's key, value and headers once more. The copy has a time of its own; in another topic it finds its partition by its key.
    /// </summary>
    /// <exception cref="Protocol.KafkaException">The cluster does not answer, or refuses.</exception>
    public Task<DeliveryReport> WriteAgainAsync(string? topic, ConsumeResult<byte[]?, byte[]?> record, CancellationToken stop) => WriteAsync(
        new ProducerRecord<byte[]?, byte[]?>(
            topic ?? record.Topic, record.Key,
            record.Value)
        { Partition = topic is null || topic == record.Topic ? record.Partition : null, Headers = record.Headers }, stop);

    private async Task<DeliveryReport> WriteAsync(ProducerRecord<byte[]?, byte[]?> record, CancellationToken stop)
    {
        await using var producer = new Producer<byte[]?, byte[]?>(options, Serializers.ByteArray, Serializers.ByteArray, environment);
        return await producer.ProduceAsync(record, stop);
    }

    private static byte[]? BytesOf(string? text, RecordForm form, bool isValue)
    {
        if (text is null) return null;
        if (form == RecordForm.Hex)
        {
            try
            {
                return Convert.FromHexString(
                    string.Concat(text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).Replace("0x", "", StringComparison.OrdinalIgnoreCase));
            }
            catch (FormatException)
            {
                throw new FormatException($"The {(isValue ? "value" : "key")} is not made of hexadecimal digits, two for a byte.");
            }
        }
        if (form == RecordForm.Json && isValue)
        {
            try
            {
                JsonDocument.Parse(text).Dispose();
            }
            catch (JsonException error)
            {
                throw new FormatException($"The value is no JSON: line {error.LineNumber + 1}, character {error.BytePositionInLine + 1}.");
            }
        }
        return Encoding.UTF8.GetBytes(text);
    }
}
