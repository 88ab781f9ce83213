using System.Globalization;
using System.Text.Json;
using Barnabas.Examples.Sensors;

namespace Barnabas.Fms.Simulation;

/// <summary>Sensor data loaded from a directory of CSV files, with the machine's failure periods.</summary>
/// <param name="Machine">Temperatures of a machine, one every five minutes.</param>
/// <param name="IsFail">Whether the machine had failed, for each of those.</param>
/// <param name="Ambient">Temperatures of a room.</param>
internal sealed record SensorFiles(double[] Machine, bool[] IsFail, double[] Ambient)
{
    private const string MachineFile = "machine_temperature";
    private const string AmbientFile = "ambient_temperature";
    private const int MaxRows = 10_000_000;

    /// <exception cref="InvalidDataException">A file is missing or malformed.</exception>
    public static SensorFiles Load(string folder)
    {
        var machine = Rows(Path.Combine(folder, MachineFile + ".csv"));
        var ambient = Rows(Path.Combine(folder, AmbientFile + ".csv"));
        var windows = Windows(Path.Combine(folder, "failure_windows.json"));
        return new SensorFiles(
            [.. machine.Select(row => row.Value)],
            [.. machine.Select(row => windows.Exists(window => row.Time >= window.Begin && row.Time <= window.End))],
            [.. ambient.Select(row => row.Value)]
        );
    }

    private static List<(DateTime Time, double Value)> Rows(string file)
    {
        if (!File.Exists(file))
            throw new InvalidDataException($"{file} (No such file or directory)");
        List<(DateTime, double)> rows;
        try
        {
            rows = [.. SensorCsv.Read(file).Take(MaxRows).Select(row => (row.Time.UtcDateTime, (double)row.Value))];
        }
        catch (FormatException error)
        {
            throw new InvalidDataException(error.Message, error);
        }

        return rows.Count > 0 ? rows : throw new InvalidDataException($"{file} has no rows");
    }

    // The lists are keyed by the data set's original file names, which start with our file names.
    private static List<(DateTime Begin, DateTime End)> Windows(string file)
    {
        if (!File.Exists(file))
            return [];
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllText(file));
            return
            [
                .. document
                    .RootElement.EnumerateObject()
                    .Where(list => list.Name.StartsWith(MachineFile, StringComparison.Ordinal))
                    .SelectMany(list => list.Value.EnumerateArray().Select(window => (TimeOf(window[0]), TimeOf(window[1])))),
            ];
        }
        catch (Exception error) when (error is JsonException or FormatException or InvalidOperationException or IndexOutOfRangeException)
        {
            throw new InvalidDataException($"{file}: {error.Message}", error);
        }
    }

    private static DateTime TimeOf(JsonElement text) =>
        DateTime.Parse(text.GetString() ?? "", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal);
}
