#nullable enable
using System.Text;
using System.Text.Json;

namespace Confluent.Kafka;

/// <summary>Writes the supported subset of librdkafka's JSON statistics.</summary>
internal static class Statistics
{
    private static readonly long s_start = TimeProvider.System.GetTimestamp();

    /// <summary>Writes the common fields and the client-specific fields.</summary>
    public static string Write(ClientSettings settings, ClientEvents events, Action<Utf8JsonWriter> more)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            var age = (long)TimeProvider.System.GetElapsedTime(s_start).TotalMicroseconds;
            json.WriteStartObject();
            json.WriteString("name", settings.Name);
            json.WriteString("client_id", settings["client.id"]);
            json.WriteString("type", settings.Kind);
            json.WriteNumber("ts", age);
            json.WriteNumber("time", TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
            json.WriteNumber("age", age);
            json.WriteNumber("replyq", events.Callbacks.Count);
            events.Brokers.WriteStatistics(json);
            more(json);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length);
    }
}
