using System.Buffers;
using System.Globalization;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Clients.SchemaTools;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;

/// <summary>Prints the selected record fields in Kafka's order: timestamp, partition, offset, delivery, epoch, headers, key, value.</summary>
internal sealed class DefaultMessageFormatter : IMessageFormatter
{
    private readonly bool _timestamp;
    private readonly bool _partition;
    private readonly bool _offset;
    private readonly bool _delivery;
    private readonly bool _epoch;
    private readonly bool _headers;
    private readonly bool _key;
    private readonly bool _value;
    private readonly byte[] _keySeparator;
    private readonly byte[] _lineSeparator;
    private readonly byte[] _headersSeparator;
    private readonly byte[] _nullLiteral;
    private readonly TextDeserializer? _keyDeserializer;
    private readonly TextDeserializer? _valueDeserializer;
    private readonly TextDeserializer? _headersDeserializer;
    private readonly SchemaFieldDecoder? _keyDecoder;
    private readonly SchemaFieldDecoder? _valueDecoder;

    public DefaultMessageFormatter(IReadOnlyDictionary<string, string> properties, ILogger logger)
        : this(new ToolProperties(properties), null, logger) { }

    /// <summary>Creates a formatter that uses <paramref name="decoder"/> for the key and the value, unless they have one of Kafka's deserializers.</summary>
    public DefaultMessageFormatter(ToolProperties known, SchemaFieldDecoder? decoder, ILogger logger)
    {
        (SchemaFieldDecoder?, TextDeserializer?) Choose(string? className) =>
            decoder is not null && className?.StartsWith("io.confluent.kafka.serializers.", StringComparison.Ordinal) != false
                ? (decoder, null)
                : (null, TextDeserializers.Find(className, logger));
        byte[] Bytes(string name, string otherwise) => Encoding.UTF8.GetBytes(known.Text(name) ?? otherwise);
        _timestamp = known.Flag("print.timestamp", false);
        _partition = known.Flag("print.partition", false);
        _offset = known.Flag("print.offset", false);
        _delivery = known.Flag("print.delivery", false);
        _epoch = known.Flag("print.epoch", false);
        _headers = known.Flag("print.headers", false);
        _key = known.Flag("print.key", false);
        _value = known.Flag("print.value", true);
        _keySeparator = Bytes("key.separator", "\t");
        _lineSeparator = Bytes("line.separator", "\n");
        _headersSeparator = Bytes("headers.separator", ",");
        _nullLiteral = Bytes("null.literal", "null");
        (_keyDecoder, _keyDeserializer) = Choose(known.Text("key.deserializer"));
        (_valueDecoder, _valueDeserializer) = Choose(known.Text("value.deserializer"));
        // Kafka reads the first name but documents the second.
        var (headers, header) = (known.Text("headers.deserializer"), known.Text("header.deserializer"));
        _headersDeserializer = TextDeserializers.Find(headers ?? header, logger);
        if (known.Warning is { } warning)
            ToolLogMessages.UnreadProperties(logger, warning);
    }

    public void Write(in PrintableRecord record, IBufferWriter<byte> output)
    {
        // Decode first, so that a failure leaves no partial line.
        var key = _key && _keyDecoder is not null ? _keyDecoder.Decode(record, isKey: true) : record.Key;
        var value = _value && _valueDecoder is not null ? _valueDecoder.Decode(record, isKey: false) : record.Value;
        if (_timestamp)
        {
            Put(output, record.TimestampType == TimestampType.LogAppendTime ? "LogAppendTime:"u8 : "CreateTime:"u8, record.Timestamp);
            Separate(output, _partition || _offset || _delivery || _epoch || _headers || _key || _value);
        }

        if (_partition)
        {
            Put(output, "Partition:"u8, record.Partition.Partition);
            Separate(output, _offset || _delivery || _epoch || _headers || _key || _value);
        }

        if (_offset)
        {
            Put(output, "Offset:"u8, record.Offset);
            Separate(output, _delivery || _epoch || _headers || _key || _value);
        }

        if (_delivery)
        {
            if (record.DeliveryCount is { } count)
                Put(output, "Delivery:"u8, count);
            else
                output.Write("Delivery:NOT_PRESENT"u8);
            Separate(output, _epoch || _headers || _key || _value);
        }

        if (_epoch)
        {
            output.Write("Epoch:NOT_PRESENT"u8);
            Separate(output, _headers || _key || _value);
        }

        if (_headers)
        {
            PutHeaders(output, record);
            Separate(output, _key || _value);
        }

        if (_key)
        {
            PutField(output, key, _keyDeserializer);
            Separate(output, _value);
        }

        if (_value)
        {
            PutField(output, value, _valueDeserializer);
            output.Write(_lineSeparator);
        }
    }

    public string? DecodeKey(in PrintableRecord record) =>
        record.Key is not { } key ? null : _keyDecoder?.FindJson(record, key, isKey: true)?.Json ?? _keyDeserializer?.Invoke(key.Span);

    private void PutHeaders(IBufferWriter<byte> output, in PrintableRecord record)
    {
        var headers = record.Headers;
        if (headers.Count == 0)
        {
            output.Write("NO_HEADERS"u8);
            return;
        }

        var isFirst = true;
        foreach (var header in headers)
        {
            if (!isFirst)
                output.Write(_headersSeparator);
            isFirst = false;
            Encoding.UTF8.GetBytes(header.Key, output);
            output.Write(":"u8);
            PutField(output, header.Value, _headersDeserializer);
        }
    }

    // As in Kafka, a null field is passed to the deserializer as the null literal.
    private void PutField(IBufferWriter<byte> output, ReadOnlyMemory<byte>? field, TextDeserializer? deserializer)
    {
        var bytes = field is { } present ? present.Span : _nullLiteral;
        if (deserializer is null)
            output.Write(bytes);
        else
            Encoding.UTF8.GetBytes(deserializer(bytes), output);
    }

    private void Separate(IBufferWriter<byte> output, bool isFollowed) => output.Write(isFollowed ? _keySeparator : _lineSeparator);

    private static void Put(IBufferWriter<byte> output, ReadOnlySpan<byte> name, long number)
    {
        output.Write(name);
        number.TryFormat(output.GetSpan(20), out var written, provider: CultureInfo.InvariantCulture);
        output.Advance(written);
    }
}
