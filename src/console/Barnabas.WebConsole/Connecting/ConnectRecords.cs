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
    public static bool MayMask(ReadOnlySpan<byte> key) => IsConfig(key) || IsStatus(key) || IsSessionKey(key);

    public static ConsumeResult<byte[]?, byte[]?> Mask(ConsumeResult<byte[]?, byte[]?> record)
    {
        var key = record.Key.AsSpan();
        if (!MayMask(key) || Parse(record.Value) is not { } value)
            return record;
        if (IsConfig(key) && value["properties"] is JsonObject config && (config.ContainsKey("connector.class") || config.ContainsKey("task.class")))
            ConnectJson.MaskConfig(config, ConnectorSecrets.None);
        else if (IsStatus(key) && value.ContainsKey("worker_id") && value["trace"] is not null)
            value["trace"] = SecretText.Mask;
        else if (IsSessionKey(key) && value.ContainsKey("algorithm") && value.ContainsKey("key"))
            value["key"] = SecretText.Mask;
        else
            return record;
        return new(record.TopicPartition, record.Offset, record.Key, Encoding.UTF8.GetBytes(value.ToJsonString()), record.Timestamp, record.Headers);
    }

    private static bool IsConfig(ReadOnlySpan<byte> key) => key.StartsWith("connector-"u8) || key.StartsWith("task-"u8);

    private static bool IsStatus(ReadOnlySpan<byte> key) => key.StartsWith("status-connector-"u8) || key.StartsWith("status-task-"u8);

    private static bool IsSessionKey(ReadOnlySpan<byte> key) => key.SequenceEqual("session-key"u8);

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
