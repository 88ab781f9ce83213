using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Connect.Mqtt;

/// <summary>Validates MQTT strings (MQTT 5, 1.5.4) and formats reason codes.</summary>
internal static partial class MqttText
{
    private const int MaxBytes = ushort.MaxValue;

    /// <summary>Returns the reason why a string would make the server disconnect, or null if it is valid.</summary>
    public static string? FaultOf(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) > MaxBytes)
            return $"is longer than {MaxBytes} bytes";
        foreach (var letter in text.EnumerateRunes())
        {
            var code = letter.Value;
            // An unpaired surrogate is both enumerated and sent as U+FFFD.
            if (code < 0x20 || code is >= 0x7F and < 0xA0)
                return $"has the control character U+{code:X4}";
            if ((code & 0xFFFE) == 0xFFFE || code is >= 0xFDD0 and <= 0xFDEF)
                return $"has the noncharacter U+{code:X4}";
        }

        return null;
    }

    /// <summary>Returns the reason why a topic is invalid for publishing, or null if it is valid.</summary>
    public static string? TopicFaultOf(string topic) =>
        topic.Length == 0 ? "is empty"
        : topic.AsSpan().IndexOfAny('+', '#') >= 0 ? "has + or #, which are wildcards"
        : FaultOf(topic);

    /// <summary>Formats a reason code as words: <c>NotAuthorized</c> becomes "not authorized".</summary>
    public static string DescribeCode(Enum code) => Capital().Replace(code.ToString(), match => " " + match.Value).Trim().ToLowerInvariant();

    [GeneratedRegex("[A-Z][a-z]+", RegexOptions.CultureInvariant)]
    private static partial Regex Capital();
}
