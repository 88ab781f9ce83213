using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration.Dates;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Parses the subset of Java's DateTimeFormatter patterns that SimpleDateFormat shares. <see cref="JavaDateFormat"/> alone would accept trailing text and
/// roll February 31 over into March. Immutable.
/// </summary>
internal sealed partial class StrictDateFormat
{
    private const string Zone = @"[+-]\d{4}|GMT[+-]\d\d?:\d\d|[A-Z]{3,4}|[A-Za-z ]{1,40} Time";

    private readonly JavaDateFormat _format;
    private readonly Regex _shape;

    /// <exception cref="FormatException">The pattern is invalid or not supported.</exception>
    public StrictDateFormat(string pattern, TimeProvider time)
    {
        _format = new JavaDateFormat(pattern, TimeZoneInfo.Utc, time);
        _shape = new Regex($@"\A{Token.Replace(pattern, token => ShapeOf(token.Value))}\z", RegexOptions.ECMAScript, TimeSpan.FromSeconds(10));
    }

    [GeneratedRegex(@"'(?:[^']|'')*'|([A-Za-z])\1*|.", RegexOptions.Singleline)]
    private static partial Regex Token { get; }

    /// <summary>Returns null if the text does not match the pattern or is not an existing time.</summary>
    public DateTimeOffset? Parse(string text)
    {
        if (_shape.Match(text) is not { Success: true } match)
            return null;
        if (match.Groups["region"] is { Success: true } region)
        {
            return
                TimeZoneInfo.TryFindSystemTimeZoneById(region.Value, out var zone)
                && Parse($"{text[..region.Index]}UTC{text[(region.Index + region.Length)..]}") is { Year: > 1 and < 9999 } local
                ? InZone(local, zone)
                : null;
        }

        if (!_format.TryRead(text, out var utc))
            return null;
        var time = new DateTimeOffset(utc.Ticks, TimeSpan.Zero);
        if (match.Groups["day"] is not { Success: true } digits)
            return time;

        // A day that its month lacks has rolled over into the first days of the next. A UTC offset moves an existing day by at most one.
        var day = int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
        return day <= 28 || HasDay(0) || HasDay(-1) || HasDay(1) ? time : null;

        bool HasDay(int shift) => new DateTime(Math.Clamp(utc.Ticks + (shift * TimeSpan.TicksPerDay), 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc).Day == day;
    }

    // As in Java's ZonedDateTime, a repeated time means its first occurrence, and a skipped time has the offset before the transition.
    private static DateTimeOffset InZone(DateTimeOffset local, TimeZoneInfo zone)
    {
        var (before, after) = (zone.GetUtcOffset(local.AddDays(-1)), zone.GetUtcOffset(local.AddDays(1)));
        return local - (zone.GetUtcOffset(local - before) != before && zone.GetUtcOffset(local - after) == after ? after : before);
    }

    private static string ShapeOf(string token)
    {
        var optional = token.Length == 1 ? "?" : "";
        return (token[0], token.Length) switch
        {
            ('\'', 2) => "'",
            ('\'', _) => Regex.Escape(token[1..^1].Replace("''", "'", StringComparison.Ordinal)),
            ('y', 2) => @"\d\d",
            ('y', <= 4) => @"\d{4}",
            ('M' or 'L' or 'h', <= 2) => $"(?:0{optional}[1-9]|1[0-2])",
            ('M' or 'L' or 'E', <= 3) => "[A-Za-z]{3}",
            ('M' or 'L' or 'E', 4) => "[A-Za-z]{3,9}",
            ('d', <= 2) => $@"(?<day>0{optional}[1-9]|[12]\d|3[01])",
            ('H', <= 2) => $@"(?:[01]{optional}\d|2[0-3])",
            ('k', <= 2) => $@"(?:0{optional}[1-9]|1\d|2[0-4])",
            ('K', <= 2) => $@"(?:0{optional}\d|1[01])",
            ('m' or 's', <= 2) => $@"[0-5]{optional}\d",
            ('S', 3) => @"\d{3}",
            ('a', 1) => "[AaPp][Mm]",
            ('X', 1) => @"(?:Z|[+-]\d\d(?:00)?)",
            ('X', 2) => @"(?:Z|[+-]\d{4})",
            ('X', 3) => @"(?:Z|[+-]\d\d:\d\d)",
            ('Z', _) => $"(?:{Zone})",
            ('z', _) => $@"(?:(?<region>[A-Za-z]{{1,20}}(?:/[\w+-]{{1,30}}){{1,2}})|{Zone})",
            ('[' or ']', _) => throw new FormatException("Optional sections are not supported"),
            _ => char.IsAsciiLetter(token[0]) ? throw new FormatException($"The pattern letters {token} are not supported") : Regex.Escape(token),
        };
    }
}
