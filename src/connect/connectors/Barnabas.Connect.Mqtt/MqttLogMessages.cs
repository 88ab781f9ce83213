using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Mqtt;

internal static partial class MqttLogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Connected to the MQTT server {Server} as {ClientId}.")]
    public static partial void Connected(ILogger logger, string server, string clientId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The connection to the MQTT server failed: {Reason}. Retrying in {Delay}.")]
    public static partial void Disconnected(ILogger logger, string reason, TimeSpan delay);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Count} message(s) had not been written to Kafka when the task stopped. "
            + "They were not acknowledged, so the MQTT server redelivers them if the session is persistent."
    )]
    public static partial void LeftUnacknowledged(ILogger logger, int count);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to acknowledge a message of {Topic}, which will be redelivered: {Reason}")]
    public static partial void AcknowledgementLost(ILogger logger, string topic, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT server granted {Filter} with QoS {Granted} instead of {Wanted}. Messages may be lost if the connection fails."
    )]
    public static partial void LowerQuality(ILogger logger, string filter, int granted, int wanted);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "QoS 0 messages are arriving faster than Kafka accepts them. "
            + "{Bytes} bytes are buffered, so new messages are dropped until the buffer drains. With mqtt.qos=1, the MQTT server queues them."
    )]
    public static partial void Dropping(ILogger logger, long bytes);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A message of the MQTT topic {Topic} was skipped: its {Bytes} bytes are larger than mqtt.max.message.bytes={Most}."
    )]
    public static partial void TooLargeSkipped(ILogger logger, string topic, long bytes, int most);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Failed to publish another message as a probe: {Reason}. The failure may not be specific to one record, so no record is skipped."
    )]
    public static partial void ProbeFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Unsubscribed the MQTT session {ClientId} from {Filter}.")]
    public static partial void Unsubscribed(ILogger logger, string clientId, string filter);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT server refused to unsubscribe the session {ClientId} from {Filter}: {Reason}. "
            + "Its messages are still written to Kafka. To remove the subscription, change mqtt.client.id and reset the offsets."
    )]
    public static partial void UnsubscribeRefused(ILogger logger, string clientId, string filter, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT session {ClientId} has no filters, because each filter stays in the persistent session "
            + "that first subscribed to it. To redistribute the filters, change mqtt.client.id and reset the offsets once no messages are queued."
    )]
    public static partial void SessionWithoutFilters(ILogger logger, string clientId);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT session {ClientId} delivered a message of {Topic}, which matches none of its filters. "
            + "This is expected if it was queued before its filter was removed. If it continues, the session has an old subscription: "
            + "add its filter to mqtt.topics and remove it again."
    )]
    public static partial void UnexpectedTopic(ILogger logger, string clientId, string topic);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT server keeps the session {ClientId} for only {Seconds} seconds without a connection. "
            + "If the task is offline for longer, its messages are lost. Raise the server's session expiry."
    )]
    public static partial void SessionExpires(ILogger logger, string clientId, uint seconds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The MQTT server no longer had the session {ClientId}, so the messages that were published since its last connection are lost. "
            + "Started a new session."
    )]
    public static partial void SessionLost(ILogger logger, string clientId);
}
