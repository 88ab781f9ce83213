using System.Buffers;
using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using MQTTnet;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Barnabas.Connect.Mqtt.Sink;

/// <summary>Converts records to MQTT messages. The value becomes the payload, and headers become user properties.</summary>
internal sealed class MessageWriter(string topicTemplate, bool isRetained, MqttOptions options)
{
    private readonly JsonConverter _json = JsonConverter.WithoutSchemas();

    /// <summary>Builds a record's message within the server's limits.</summary>
    /// <exception cref="DataException">The message violates a limit of MQTT or of the server.</exception>
    public MqttApplicationMessage Write(SinkRecord record, MqttClientConnectResult server)
    {
        var key = topicTemplate.Contains("${key}", StringComparison.Ordinal) ? TextOf(record.Key) : "";
        var topic = topicTemplate.Replace("${topic}", record.Topic, StringComparison.Ordinal).Replace("${key}", key, StringComparison.Ordinal);
        if (MqttText.TopicFaultOf(topic) is { } fault)
            throw new DataException($"its MQTT topic {fault}");
        var payload = PayloadOf(record);
        var properties = options.IsVersion5 ? PropertiesOf(record) : [];
        var length = payload.Length + Encoding.UTF8.GetByteCount(topic) + properties.Sum(property => property.Name.Length + property.ValueBuffer.Length + 5L);
        if (length > options.MaxMessageBytes)
            throw new DataException($"its {length} bytes are more than mqtt.max.message.bytes={options.MaxMessageBytes}");
        // MQTTnet reports 0 if the server sets no limit.
        if (server.MaximumPacketSize is > 0 and var most && length > most)
            throw new DataException($"its {length} bytes are more than the {most} that the server accepts");
        return new MqttApplicationMessage
        {
            Topic = topic,
            Payload = new ReadOnlySequence<byte>(payload),
            QualityOfServiceLevel = (MqttQualityOfServiceLevel)Math.Min(options.Qos, options.IsVersion5 ? (int)server.MaximumQoS : options.Qos),
            Retain = isRetained,
            UserProperties = properties.Count == 0 ? null : properties,
        };
    }

    private static List<MqttUserProperty> PropertiesOf(SinkRecord record)
    {
        var properties = new List<MqttUserProperty>();
        foreach (var header in record.Headers)
        {
            if (header.Value is null || header.Key.StartsWith("mqtt.", StringComparison.Ordinal))
                continue;
            var value = header.Value is byte[] bytes
                ? StrictText.Decode(StrictText.Utf8, bytes, $"its header {header.Key}", "Use the DropHeaders transform to remove it")
                : HeaderText.Of(header.Value);
            if ((MqttText.FaultOf(header.Key) ?? MqttText.FaultOf(value)) is { } fault)
                throw new DataException($"its header {header.Key} {fault}; use the DropHeaders transform to remove it");
            properties.Add(new MqttUserProperty(header.Key, Encoding.UTF8.GetBytes(value)));
        }

        return properties;
    }

    private byte[] PayloadOf(SinkRecord record) =>
        record.Value switch
        {
            null => [],
            byte[] bytes => bytes,
            string text => Encoding.UTF8.GetBytes(text),
            _ => _json.FromConnectData(record.Topic, record.Headers, record.ValueSchema, record.Value)!,
        };

    private static string TextOf(object? key) =>
        key switch
        {
            null => "",
            byte[] bytes => StrictText.Decode(StrictText.Utf8, bytes, "its key", "An MQTT topic must be text"),
            _ => ValueText.Of(key),
        };
}
