using System.Globalization;
using System.Text;

namespace Barnabas.Storage.Checkpoints;

/// <summary>Reads and writes Kafka's checkpoint text format: a version line (0), an entry count line, then one entry per line.</summary>
internal static class CheckpointFile
{
    private const string Version = "0";

    public static void Write(IDisk disk, string path, IReadOnlyCollection<string> entries) => disk.WriteAtomically(path, Format(entries));

    public static string Format(IReadOnlyCollection<string> entries)
    {
        var text = new StringBuilder();
        text.Append(Version).Append('\n').Append(entries.Count.ToString(CultureInfo.InvariantCulture)).Append('\n');
        foreach (var entry in entries)
            text.Append(entry).Append('\n');
        return text.ToString();
    }

    /// <summary>The entries; empty when there is no file.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static string[] Read(IDisk disk, string path) => disk.FileExists(path) ? Parse(disk.ReadAllText(path), path) : [];

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static string[] Parse(string text, string path)
    {
        // Kafka creates its checkpoints empty.
        if (text.Length == 0)
            return [];
        var lines = text.Split('\n');
        if (lines.Length < 2)
            throw Malformed(path, lines[0]);
        var version = lines[0].TrimEnd('\r');
        if (version != Version)
            throw new InvalidDataException($"Unrecognized version of the checkpoint file ({path}): {version}");
        if (!int.TryParse(lines[1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            throw Malformed(path, lines[1]);
        var entries = lines.AsSpan(2).ToArray().Select(static l => l.TrimEnd('\r')).Where(static l => l.Length > 0).ToArray();
        if (entries.Length != count)
            throw new InvalidDataException($"Expected {count} entries in checkpoint file ({path}), but found only {entries.Length}");
        return entries;
    }

    public static InvalidDataException Malformed(string path, string line) => new($"Malformed line in checkpoint file ({path}): {line}");
}
