using System.Text;

namespace Confluent.Kafka;

/// <summary>Descriptions of error codes.</summary>
public static class ErrorCodeExtensions
{
    // Descriptions for codes whose names are not self-explanatory.
    private static readonly Dictionary<ErrorCode, string> Phrases = new()
    {
        [ErrorCode.Local_BadMsg] = "Malformed batch",
        [ErrorCode.Local_BadCompression] = "Batch cannot be decompressed",
        [ErrorCode.Local_Destroy] = "Client was disposed",
        [ErrorCode.Local_Fail] = "Communication with broker failed",
        [ErrorCode.Local_Transport] = "Connection to broker failed",
        [ErrorCode.Local_Resolve] = "Host resolution failed",
        [ErrorCode.Local_FS] = "File cannot be read or written",
        [ErrorCode.Local_AllBrokersDown] = "All brokers are down",
        [ErrorCode.Local_InvalidArg] = "Invalid argument or configuration",
        [ErrorCode.Local_Ssl] = "TLS failed",
        [ErrorCode.Local_State] = "Operation not valid in this state",
        [ErrorCode.Local_Authentication] = "Authentication failed",
        [ErrorCode.Local_NoOffset] = "No offset stored",
        [ErrorCode.Local_Intr] = "Interrupted",
        [ErrorCode.Local_PurgeQueue] = "Purged in queue",
        [ErrorCode.Local_PurgeInflight] = "Purged in flight",
        [ErrorCode.Local_Fatal] = "Fatal error",
        [ErrorCode.Local_MaxPollExceeded] = "Consume was not called within max.poll.interval.ms",
        [ErrorCode.Local_Fenced] = "Fenced by a newer instance",
        [ErrorCode.Local_AutoOffsetReset] = "No offset to reset to",
        [ErrorCode.TopicException] = "Invalid topic",
    };

    /// <summary>Returns a short description of an error code.</summary>
    public static string GetReason(this ErrorCode code) =>
        code switch
        {
            ErrorCode.NoError => "Success",
            ErrorCode.Unknown => "Unknown broker error",
            < ErrorCode.Unknown => "Local: " + PhraseOf(code, Enum.GetName(code)?["Local_".Length..]),
            _ => "Broker: " + PhraseOf(code, Enum.GetName(code)),
        };

    private static string PhraseOf(ErrorCode code, string name) =>
        Phrases.TryGetValue(code, out var phrase) ? phrase
        : name is null ? $"Error {(int)code}"
        : SplitIntoWords(name);

    // Converts UnknownTopicOrPart to "Unknown topic or partition".
    private static string SplitIntoWords(string name)
    {
        var words = new StringBuilder();
        for (var start = 0; start < name.Length; )
        {
            var end = start + 1;
            while (end < name.Length && !char.IsUpper(name[end]))
                end++;
            var word = name[start..end] switch
            {
                "Msg" => "Message",
                "Part" => "Partition",
                "Ctrl" => "Controller",
                "Coord" => "Coordinator",
                "Insuff" => "Insufficient",
                "Sasl" => "SASL",
                "Isr" => "ISR",
                var other => other,
            };
            if (start > 0)
                words.Append(' ');
            words.Append(start > 0 && !char.IsUpper(word[^1]) ? char.ToLowerInvariant(word[0]) + word[1..] : word);
            start = end;
        }
        return words.ToString();
    }
}
