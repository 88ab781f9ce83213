using System.Globalization;
using Barnabas.Storage.Epochs;

namespace Barnabas.Storage.Checkpoints;

/// <summary>The <c>leader-epoch-checkpoint</c> file, with one <c>epoch startOffset</c> entry per line.</summary>
internal sealed class LeaderEpochCheckpointFile(IDisk disk, string path)
{
    public string Path => path;

    /// <summary>Returns an accessor for the file in a renamed directory.</summary>
    public LeaderEpochCheckpointFile In(string directory) => new(disk, System.IO.Path.Combine(directory, LogFileNames.LeaderEpochCheckpoint));

    public void Write(IReadOnlyList<EpochEntry> entries) => disk.WriteAtomically(path, Format(entries));

    public bool Exists => disk.FileExists(path);

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public List<EpochEntry> Read() => Exists ? Parse(disk.ReadAllText(path), path) : [];

    public static string Format(IEnumerable<EpochEntry> entries) =>
        CheckpointFile.Format([.. entries.Select(static entry => string.Create(CultureInfo.InvariantCulture, $"{entry.Epoch} {entry.StartOffset}"))]);

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static List<EpochEntry> Parse(string text, string path)
    {
        var entries = new List<EpochEntry>();
        foreach (var line in CheckpointFile.Parse(text, path))
        {
            var fields = line.Split(' ');
            if (
                fields.Length != 2
                || !int.TryParse(fields[0], NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
                || !long.TryParse(fields[1], NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            )
                throw CheckpointFile.Malformed(path, line);
            entries.Add(new EpochEntry(epoch, offset));
        }

        return entries;
    }
}
