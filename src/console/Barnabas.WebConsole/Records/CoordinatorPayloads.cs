using System.Buffers;
using System.Text;
using System.Text.Json;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>Decodes the records of the group, transaction and share coordinators as JSON.</summary>
internal static class CoordinatorPayloads
{
    private static readonly Dictionary<string, (Func<int, ICoordinatorKey?> NewKey, Func<int, ICoordinatorValue?> NewValue)> Catalogs = new()
    {
        ["__consumer_offsets"] = (GroupRecordCatalog.NewKey, GroupRecordCatalog.NewValue),
        ["__transaction_state"] = (TransactionRecordCatalog.NewKey, TransactionRecordCatalog.NewValue),
        ["__share_group_state"] = (ShareRecordCatalog.NewKey, ShareRecordCatalog.NewValue),
    };

    public static bool Decodes(string topic) => Catalogs.ContainsKey(topic);

    /// <returns>Null if the topic does not belong to a coordinator.</returns>
    public static Payload? Decode(ConsumeResult<byte[]?, byte[]?> record, byte[] bytes, bool isKey)
    {
        if (!Catalogs.TryGetValue(record.Topic, out var catalog))
            return null;
        try
        {
            var type = CoordinatorRecordFrame.ReadType(record.Key);
            // Kafka reads the legacy offset commit type with the current value schema.
            if (catalog.NewKey(type) is not { } key || catalog.NewValue(key is LegacyOffsetCommitKey ? 1 : type) is not { } value)
                return PayloadFormatter.Undecodable(bytes, $"Unknown coordinator record type {type}.");
            CoordinatorRecordFrame.ReadKey(record.Key, key);
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer))
            {
                if (isKey)
                    key.WriteJson(json, 0);
                else
                    value.WriteJson(json, CoordinatorRecordFrame.ReadValue(bytes, value));
            }
            var text = JsonText.Format(Encoding.UTF8.GetString(buffer.WrittenSpan), isIndented: false);
            return new(bytes, ContentKind.Json, text) { Format = (isKey ? key.GetType() : value.GetType()).Name };
        }
        catch (Exception error) when (error is MalformedMessageException or KafkaException)
        {
            return PayloadFormatter.Undecodable(bytes, error.Message);
        }
    }
}
