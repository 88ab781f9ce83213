using System.Globalization;
using System.Text.Json.Nodes;
using Barnabas.Cli.Framework;
using Barnabas.Trogdor;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor;

/// <summary>The text formats that the two command-line clients share.</summary>
internal sealed class ClientOutput(VerbContext context)
{
    public static string Duration(long milliseconds)
    {
        var total = milliseconds / 1000;
        var (hours, minutes, seconds) = (total / 3600, total / 60 % 60, total % 60);
        var text = (hours > 0 ? $"{hours}h" : "") + (minutes > 0 ? $"{minutes}m" : "");
        return seconds != 0 || text.Length == 0 ? $"{text}{seconds}s" : text;
    }

    /// <summary>Formats Unix epoch milliseconds like Java's ISO_OFFSET_DATE_TIME.</summary>
    public string Date(long epochMs)
    {
        var latest = DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds();
        var date = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(epochMs, 0, latest)).ToOffset(context.Time.GetLocalNow().Offset);
        return date.ToString(date.Offset == TimeSpan.Zero ? "yyyy-MM-ddTHH:mm:ss.FFF'Z'" : "yyyy-MM-ddTHH:mm:ss.FFFzzz", CultureInfo.InvariantCulture);
    }

    /// <summary>Prints a status or uptime response.</summary>
    public void PrintServer(string role, string target, JsonObject response)
    {
        var startMs = response.Number("serverStartMs");
        context.Out.WriteLine($"{role} is running at {target}.");
        context.Out.WriteLine($"\tStart time: {Date(startMs)}");
        if (response.Number("nowMs") is not (> 0 and var nowMs))
            return;
        context.Out.WriteLine($"\tCurrent server time: {Date(nowMs)}");
        context.Out.WriteLine($"\tUptime: {Duration(nowMs - startMs)}");
    }

    public void PrintGrid(IReadOnlyList<string> header, IEnumerable<IReadOnlyList<string>> rows) => Columns.Print(context.Out, header, [.. rows]);
}
