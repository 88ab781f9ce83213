using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>The continuation token of a search: <c>PARTITION:OFFSET,...</c>.</summary>
internal static class OffsetToken
{
    public static string Write(IEnumerable<KeyValuePair<int, long>> positions) =>
        string.Join(',', positions.Select(position => string.Create(CultureInfo.InvariantCulture, $"{position.Key}:{position.Value}")));

    /// <exception cref="FormatException">The token is invalid.</exception>
    public static Dictionary<int, long> Parse(string text)
    {
        var positions = new Dictionary<int, long>();
        foreach (var part in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                part.Split(':') is not [var partition, var offset]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            )
                throw new FormatException($"A position must be PARTITION:OFFSET, not {part}");
            positions[number] = position;
        }
        return positions;
    }
}
