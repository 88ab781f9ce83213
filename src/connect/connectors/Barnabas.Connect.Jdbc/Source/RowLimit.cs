using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>
/// Handles a row limit in <c>query.suffix</c>. The limit can end a result in the middle of a group of rows that share an offset. Each query therefore requests
/// one extra row. If the result reaches the limit, its last group is left for the next query. Not thread-safe.
/// </summary>
internal sealed partial class RowLimit
{
    private const long Unlimited = 1_000_000_000_000_000_000;
    private const int MaxDigits = 15;

    private readonly string _suffix;
    private readonly Group? _number;
    private readonly long _configured = long.MaxValue;
    private long _requested;

    /// <exception cref="ConnectException">The suffix would lose rows.</exception>
    public RowLimit(JdbcSourceConfig config)
    {
        _suffix = config.Values.GetString("query.suffix");
        _requested = _configured;
        if (config.QueryMode == SourceMode.Bulk)
            return;
        if (ProblemOf(_suffix) is { } problem)
            throw new ConnectException(problem);

        // FETCH FIRST ROW ONLY has an empty count, which means one.
        if (Clause.Match(SqlText.Mask(_suffix)).Groups["count"] is not { Success: true, Length: <= MaxDigits } number)
            return;
        _number = number;
        _requested = _configured = (number.Length == 0 ? 1 : long.Parse(number.ValueSpan, CultureInfo.InvariantCulture)) + 1;
    }

    /// <summary>Whether the limit can end the current result.</summary>
    public bool IsActive => _number is not null && _requested != Unlimited;

    /// <summary>The suffix of the next query.</summary>
    public string Suffix =>
        _number is null
            ? _suffix
            : string.Create(CultureInfo.InvariantCulture, $"{_suffix[.._number.Index]}{_requested} {_suffix[(_number.Index + _number.Length)..]}");

    // A count must be followed by a keyword or the end, so that it is not the start of an expression or an offset.
    [GeneratedRegex(
        """
            \bLIMIT \s+ (?:ALL\b | NULL\b | -1\b | (?:0+ \s* , \s*)? 0* (?<count>[1-9][0-9]*) (?=\s* (?:;|$) | \s+ (?!ROWS\b)[A-Z]))
            | \bFETCH \s+ (?:FIRST|NEXT) \s+ (?:0* (?<count>[1-9][0-9]*) \s+ | (?<count>)) ROWS?\b
            """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Clause { get; }

    [GeneratedRegex(@"\b(?:LIMIT|FETCH|SKIP\s+LOCKED|OFFSET(?!\s+0+(?:\s*(?:;|$)|\s+[A-Z])))\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex OmitsRows { get; }

    /// <summary>Returns the reason why a suffix would lose rows in an incremental mode, or null.</summary>
    public static string? ProblemOf(string suffix) =>
        OmitsRows.IsMatch(Clause.Replace(SqlText.Mask(suffix), "LIMITED", 1))
            ? "query.suffix would skip rows. "
                + "In an incremental mode, a row limit must be a positive integer, as in LIMIT 1000, with no offset and no SKIP LOCKED."
            : null;

    /// <summary>Lifts the limit for the next result.</summary>
    public void Lift() => _requested = Unlimited;

    /// <summary>
    /// Returns whether the row limit truncated the result. If a truncated result had no complete group of rows, the next query requests twice as many rows.
    /// </summary>
    public bool EndResult(long rows, bool hasCompleteGroup)
    {
        var isTruncated = rows >= _requested;
        _requested = isTruncated && !hasCompleteGroup ? _requested * 2 : _configured;
        return isTruncated;
    }
}
