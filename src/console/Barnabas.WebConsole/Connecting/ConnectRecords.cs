using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Client.Consumer;
using Barnabas.Configuration.Security;

namespace Barnabas.WebConsole.Connecting;

/// <summary>
/// Masks the records of Kafka Connect's config and status topics, which would reveal the secrets that the Connect page hides. The topic names are
/// configurable, so the records are recognized by their key and structure.
/// </summary>
internal static class ConnectRecords
{
    public static ConsumeResult<byte[]?, byte[]?> Mask(ConsumeResult<byte[]?, byte[]?> record)
    {
        var key = record.Key.AsSpan();
        var isConfig = key.StartsWith("connector-"u8) || key.StartsWith("task-"u8);
        var isStatus = key.StartsWith("status-connector-"u8) || key.StartsWith("status-task-"u8);
        var isSessionKey = key.SequenceEqual("session-key"u8);
        if (!(isConfig || isStatus || isSessionKey) || Parse(record.Value) is not { } value)
            return record;
        if (isConfig && value["properties"] is JsonObject config && (config.ContainsKey("connector.class") || config.ContainsKey("task.class")))
            ConnectJson.MaskConfig(config, ConnectorSecrets.None);
        else if (isStatus && value.ContainsKey("worker_id") && value["trace"] is not null)
            value["trace"] = SecretText.Mask;
        else if (isSessionKey && value.ContainsKey("algorithm") && value.ContainsKey("key"))
            value["key"] = SecretText.Mask;
        else
            return record;
        return new(record.TopicPartition, record.Offset, record.Key, Encoding.UTF8.GetBytes(value.ToJsonString()), record.Timestamp, record.Headers);
    }

    private static JsonObject? Parse(byte[]? value)
    {
        try
        {
            return value is null ? null : JsonNode.Parse(value, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject;
        }
        catch (JsonException)
        {
            // Kafka Connect did not write this record.
            return null;
        }
    }
}
