using System.Globalization;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Summarizes <see cref="RecentRows"/> in an offset, so that a restarted task notices a row that has appeared among them.</summary>
/// <param name="Start">The position after which the window starts.</param>
/// <param name="Count">The number of its rows.</param>
/// <param name="Sum">The sum of their hashes.</param>
/// <param name="Format">The value of <see cref="IncrementalQueryCriteria.Format"/>.</param>
internal readonly record struct RecentWitness(TablePosition Start, int Count, long Sum, long Format)
{
    /// <summary>Returns the witness of a position; null if it has none, if the criteria have changed, or if the user has altered the offset.</summary>
    public static RecentWitness? Parse(TablePosition position, long format)
    {
        if (position.Recent?.Split('|', 6) is not [_, var count, var sum, var number, var time, var key])
            return null;
        var start = new TablePosition(Number(number), time.Length == 0 ? null : time, key.Length == 0 ? null : key);
        var witness = new RecentWitness(start, (int)Number(count).GetValueOrDefault(), Number(sum).GetValueOrDefault(), format);
        return witness.TextFor(position) == position.Recent ? witness : null;

        static long? Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>Returns the value of <see cref="TablePosition.Recent"/> for the position at which the window ends.</summary>
    public string TextFor(TablePosition end)
    {
        var seal = OffsetHash.Add(OffsetHash.Add(OffsetHash.Add(Format, end.Incrementing), end.Time), end.Key);
        return string.Create(CultureInfo.InvariantCulture, $"{seal}|{Count}|{Sum}|{Start.Incrementing}|{Start.Time}|{Start.Key}");
    }
}
