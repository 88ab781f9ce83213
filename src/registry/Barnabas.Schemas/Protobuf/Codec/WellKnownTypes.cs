using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Protobuf;

/// <summary>The types that have their own JSON representation, and the text of those that are strings.</summary>
internal static partial class WellKnownTypes
{
    public const string Any = "google.protobuf.Any";
    public const string Duration = "google.protobuf.Duration";
    public const string FieldMask = "google.protobuf.FieldMask";
    public const string ListValue = "google.protobuf.ListValue";
    public const string NullValue = "google.protobuf.NullValue";
    public const string Struct = "google.protobuf.Struct";
    public const string Timestamp = "google.protobuf.Timestamp";
    public const string Value = "google.protobuf.Value";

    private const int MaxNanos = 999_999_999;
    private const long MaxDurationSeconds = 315_576_000_000;
    private const long MinTimestampSeconds = -62_135_596_800;
    private const long MaxTimestampSeconds = 253_402_300_799;

    public static bool IsText(ProtoMessage type) => type.WellKnownName is Timestamp or Duration or FieldMask;

    /// <summary>Whether the JSON of a message is that of its only field.</summary>
    public static bool IsUnwrapped(ProtoMessage type) => type.IsWrapper || type.WellKnownName is Struct or ListValue;

    public static bool HasCustomJson(ProtoMessage type) => IsText(type) || IsUnwrapped(type) || type.WellKnownName is Any or Value;

    /// <summary>Converts a Timestamp to UTC, and truncates it to 100 nanoseconds.</summary>
    public static DateTime ToDateTime(DynamicMessage timestamp) =>
        (timestamp[1], timestamp[2]) is (long seconds and >= MinTimestampSeconds and <= MaxTimestampSeconds, int nanos and >= 0 and <= MaxNanos)
            ? DateTime.UnixEpoch.AddTicks((seconds * TimeSpan.TicksPerSecond) + (nanos / TimeSpan.NanosecondsPerTick))
            : throw OutOfRange(timestamp);

    public static string Format(DynamicMessage message) =>
        message.Type.WellKnownName switch
        {
            Timestamp => $"{ToDateTime(message):s}{FormatFraction((int)message[2])}Z",
            Duration => FormatDuration(message),
            _ => string.Join(',', ((List<object>)message[1]).Cast<string>().Select(ProtoField.ToCamelCase)),
        };

    /// <summary>Returns null if the text is invalid.</summary>
    public static DynamicMessage? Parse(ProtoMessage type, string text) =>
        type.WellKnownName switch
        {
            Timestamp => ParseTimestamp(type, TimestampPattern().Match(text.ToUpperInvariant()).Groups),
            Duration => ParseDuration(type, DurationPattern().Match(text).Groups),
            _ => new(type)
            {
                [1] = UppercaseLetter().Replace(text, "_$0").ToLowerInvariant().Split(',', StringSplitOptions.RemoveEmptyEntries).ToList<object>(),
            },
        };

    private static string FormatDuration(DynamicMessage duration)
    {
        var (seconds, nanos) = ((long)duration[1], (int)duration[2]);
        if (seconds is < -MaxDurationSeconds or > MaxDurationSeconds || nanos is < -MaxNanos or > MaxNanos || Math.Sign(seconds) * Math.Sign(nanos) < 0)
            throw OutOfRange(duration);
        return $"{(seconds < 0 || nanos < 0 ? "-" : "")}{Math.Abs(seconds)}{FormatFraction(Math.Abs(nanos))}s";
    }

    private static string FormatFraction(int nanos) =>
        nanos switch
        {
            0 => "",
            _ when nanos % 1_000_000 == 0 => $".{nanos / 1_000_000:D3}",
            _ when nanos % 1000 == 0 => $".{nanos / 1000:D6}",
            _ => $".{nanos:D9}",
        };

    private static DynamicMessage? ParseTimestamp(ProtoMessage type, GroupCollection parts) =>
        DateTimeOffset.TryParseExact($"{parts["time"]}{parts["zone"]}", "yyyy-MM-dd'T'HH:mm:ssK", CultureInfo.InvariantCulture, default, out var time)
            ? new(type) { [1] = time.ToUnixTimeSeconds(), [2] = ParseFraction(parts) }
            : null;

    private static DynamicMessage? ParseDuration(ProtoMessage type, GroupCollection parts)
    {
        var sign = parts["minus"].Success ? -1 : 1;
        return long.TryParse(parts["seconds"].Value, CultureInfo.InvariantCulture, out var seconds) && seconds <= MaxDurationSeconds
            ? new(type) { [1] = sign * seconds, [2] = sign * ParseFraction(parts) }
            : null;
    }

    private static int ParseFraction(GroupCollection parts) => int.Parse(parts["fraction"].Value.PadRight(9, '0'), CultureInfo.InvariantCulture);

    private static InvalidDataException OutOfRange(DynamicMessage time) => new($"The {time.Type.Name} of {time[1]} s and {time[2]} ns is out of range.");

    [GeneratedRegex(@"^(?<time>.{19})(\.(?<fraction>[0-9]{1,9}))?(?<zone>Z|[+-][0-9]{2}:[0-9]{2})\z")]
    private static partial Regex TimestampPattern();

    [GeneratedRegex(@"^(?<minus>-)?(?<seconds>[0-9]{1,12})(\.(?<fraction>[0-9]{1,9}))?s\z")]
    private static partial Regex DurationPattern();

    [GeneratedRegex("[A-Z]")]
    private static partial Regex UppercaseLetter();
}
