using System.Globalization;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages;

/// <summary>Localizes labels and formats numbers for the pages.</summary>
internal static class Localizer
{
    /// <summary>The last timestamp that is a valid date in every time zone.</summary>
    public static readonly long MaxTimestamp = DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds();

    public static bool IsKorean { get; set; }

    /// <summary>The name of the browser's time zone, in which all times are shown.</summary>
    public static string Zone => TimeZoneInfo.Local.Id;

    public static FormParser Parser => new(IsKorean);

    public static string Of(string english) => Wording.Of(english, IsKorean);

    /// <summary>Fills the placeholders of a localized label, whose word order depends on the language.</summary>
    public static string Interpolate(string label, params object[] values) => string.Format(CultureInfo.InvariantCulture, label, values);

    public static string Sentence(Problem problem) => Wording.Sentence(problem, IsKorean);

    public static string Role(NodeRole role) =>
        string.Join(
            ", ",
            new[]
            {
                role.HasFlag(NodeRole.Broker) ? Of("broker") : "",
                role.HasFlag(NodeRole.ActiveController) ? Of("active controller")
                : role.HasFlag(NodeRole.Controller) ? Of("controller")
                : "",
            }.Where(name => name.Length > 0)
        );

    public static string Kind(FlowKind kind) =>
        kind switch
        {
            FlowKind.Producer => Of("producer"),
            FlowKind.Unidentified => Of("unidentified"),
            FlowKind.Source => Of("source"),
            FlowKind.Sink => Of("sink"),
            FlowKind.Topic => Of("Topic"),
            FlowKind.Group => Of("Group"),
            _ => "",
        };

    public static string Count(long number) => Wording.Count(number);

    public static string Rate(double perSecond) => Wording.Rate(perSecond);

    public static string Milliseconds(double time) => Wording.Milliseconds(time);

    public static string Bytes(long? bytes) => Wording.Bytes(bytes);

    public static string Time(long milliseconds) =>
        milliseconds < 0 ? ""
        : milliseconds > MaxTimestamp ? milliseconds.ToString(CultureInfo.InvariantCulture)
        : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);
}
