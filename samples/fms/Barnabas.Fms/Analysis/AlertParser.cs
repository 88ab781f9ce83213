using System.Text.Json;
using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Analysis;

/// <summary>A parsed record of <c>sensor-alerts</c>.</summary>
internal struct Alert
{
    public int DeviceId;
    public bool IsCritical;
    public bool IsFail;
    public int SourcePartition;
    public long SourceOffset;

    /// <summary>The range of the timestamp in the record, including its quotes; empty if absent.</summary>
    public Range Time;

    /// <summary>The range of the alert list in the record.</summary>
    public Range Alerts;

    public Measures Averages;
}

/// <summary>Parses the output of <see cref="AlertWriter"/>.</summary>
internal static class AlertParser
{
    /// <summary>Parses a record. Returns false if it is not valid alert JSON.</summary>
    /// <param name="json">The value.</param>
    /// <param name="onlySource">Whether to stop after the fields that identify the source reading.</param>
    /// <param name="alert">The parsed alert.</param>
    public static bool TryParse(ReadOnlySpan<byte> json, bool onlySource, out Alert alert)
    {
        var read = new Alert
        {
            DeviceId = -1,
            SourceOffset = -1,
            Averages = Measures.Missing(),
        };
        try
        {
            var reader = new Utf8JsonReader(json);
            while (reader.Read())
            {
                if (reader.TokenType != JsonTokenType.PropertyName)
                    continue;
                ReadProperty(ref reader, ref read);
                if (onlySource && read.SourceOffset >= 0)
                    break;
            }
        }
        catch (Exception error) when (error is JsonException or FormatException or InvalidOperationException)
        {
            alert = default;
            return false;
        }

        alert = read;
        return alert.DeviceId >= 0;
    }

    private static void ReadProperty(ref Utf8JsonReader reader, ref Alert alert)
    {
        var name = reader.ValueSpan;
        reader.Read();
        if (name.SequenceEqual("deviceId"u8))
        {
            alert.DeviceId = reader.GetInt32();
        }
        else if (name.SequenceEqual("status"u8))
        {
            alert.IsCritical = reader.ValueTextEquals("CRITICAL"u8);
        }
        else if (name.SequenceEqual("partition"u8))
        {
            alert.SourcePartition = reader.GetInt32();
        }
        else if (name.SequenceEqual("offset"u8))
        {
            alert.SourceOffset = reader.GetInt64();
        }
        else if (name.SequenceEqual("isFail"u8))
        {
            alert.IsFail = reader.TokenType == JsonTokenType.True;
        }
        else if (name.SequenceEqual("time"u8))
        {
            alert.Time = (int)reader.TokenStartIndex..(int)reader.BytesConsumed;
        }
        else if (name.SequenceEqual("alerts"u8))
        {
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            alert.Alerts = start..(int)reader.BytesConsumed;
        }
        else if (Measures.IndexOf(name) is >= 0 and var index && reader.TokenType == JsonTokenType.Number)
        {
            alert.Averages[index] = reader.GetDouble();
        }
    }
}
