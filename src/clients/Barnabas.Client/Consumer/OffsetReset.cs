using System.ComponentModel;
using System.Globalization;
using System.Xml;
using Barnabas.Configuration;

namespace Barnabas.Client.Consumer;

/// <summary><c>auto.offset.reset</c>: where to start when there is no committed offset, or it is out of range.</summary>
[TypeConverter(typeof(Converter))]
public sealed record OffsetReset
{
    private OffsetReset(string name, TimeSpan? duration)
    {
        Name = name;
        Duration = duration;
    }

    /// <summary>Starts at the first record.</summary>
    public static OffsetReset Earliest { get; } = new("earliest", null);

    /// <summary>Starts after the last record.</summary>
    public static OffsetReset Latest { get; } = new("latest", null);

    /// <summary>Throws an exception instead of resetting.</summary>
    public static OffsetReset None { get; } = new("none", null);

    /// <summary>The value of <c>auto.offset.reset</c>.</summary>
    public string Name { get; }

    /// <summary>The lookback duration passed to <see cref="By(TimeSpan)"/>.</summary>
    public TimeSpan? Duration { get; }

    /// <summary>Starts at the first record that is not older than a duration (KIP-1106).</summary>
    public static OffsetReset By(TimeSpan duration) => new($"by_duration:{XmlConvert.ToString(duration)}", duration);

    /// <summary>Parses an <c>auto.offset.reset</c> value.</summary>
    /// <exception cref="ConfigException">The value is invalid.</exception>
    public static OffsetReset Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        switch (text.ToLowerInvariant())
        {
            case "earliest":
                return Earliest;
            case "latest":
                return Latest;
            case "none":
                return None;
        }

        return IsoDuration.OfResetStrategy(text) is { } duration
            ? By(duration)
            : throw new ConfigException("auto.offset.reset", text, "String must be one of: latest, earliest, none, by_duration:PnDTnHnMn.nS");
    }

    /// <summary>Returns the timestamp to send in ListOffsets.</summary>
    internal long Timestamp(DateTimeOffset now) =>
        Duration is { } duration ? (now - duration).ToUnixTimeMilliseconds()
        : Name == "earliest" ? -2
        : -1;

    /// <summary>Supports .NET configuration binding.</summary>
    private sealed class Converter : TypeConverter
    {
        public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

        public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) => Parse((string)value);
    }
}
