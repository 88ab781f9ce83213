using System.Globalization;

namespace Barnabas.Examples.Sensors;

/// <summary>A key and a value to send.</summary>
internal readonly record struct Row(string Key, string Value);

/// <summary>Converts CSV lines to readings, assigned round-robin to five sensors. Files are read in name order.</summary>
internal static class Rows
{
    private const int Sensors = 5;

    public static int Print(IEnumerable<string> paths, TextWriter output)
    {
        foreach (var row in Read(paths))
            output.Write($"{row.Key}\t{row.Value}\n");
        return 0;
    }

    /// <exception cref="FormatException">A line does not match its file's format.</exception>
    public static IEnumerable<Row> Read(IEnumerable<string> paths)
    {
        var index = 0;
        foreach (var file in paths.SelectMany(FilesOf).OrderBy(Path.GetFileName, StringComparer.Ordinal))
        {
            if (file.EndsWith(".csv", StringComparison.OrdinalIgnoreCase))
            {
                foreach (var measurement in SensorCsv.Read(file))
                    yield return Reading(measurement, $"sensor_{(index++ % Sensors) + 1}");
                continue;
            }
            var number = 0;
            foreach (var line in File.ReadLines(file))
                yield return KeyTabValue(line, file, ++number);
        }
    }

    private static string[] FilesOf(string path) => Directory.Exists(path) ? Directory.GetFiles(path, "*.csv") : [path];

    private static Row KeyTabValue(string line, string file, int number)
    {
        var tab = line.IndexOf('\t', StringComparison.Ordinal);
        return tab >= 0 ? new Row(line[..tab], line[(tab + 1)..]) : throw new FormatException($"{file}:{number} has no tab between key and value");
    }

    private static Row Reading(Measurement measurement, string sensor) =>
        new(
            sensor,
            string.Create(
                CultureInfo.InvariantCulture,
                $$"""{"sensor_id":"{{sensor}}","temperature":{{measurement.Value}},"timestamp":{{measurement.Time.ToUnixTimeSeconds()}}}"""
            )
        );
}
