using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.File.Following;

/// <summary>
/// The source offset after a line. In addition to Kafka's <c>position</c>, it has the fingerprints <c>file</c> and <c>line</c>, which identify a renamed file
/// and the last line read. They are formatted when the offset is written, not per record. Immutable.
/// </summary>
internal sealed class FileSourceOffset : IReadOnlyDictionary<string, object?>
{
    /// <summary>The maximum number of a line's trailing bytes in its checksum.</summary>
    public const int MaxLineBytes = 256;

    private const string FileField = "file";
    private const string LineField = "line";
    private static readonly string[] Names = [FileStreamSourceConnector.PositionField, FileField, LineField];

    private FileSourceOffset(long position, FileFingerprint? file, int lineLength, uint lineSum, long readAt)
    {
        (Position, File, LineLength, LineSum, ReadAt) = (position, file, lineLength, lineSum, readAt);
    }

    /// <summary>The byte position after the line.</summary>
    public long Position { get; }

    /// <summary>The file's fingerprint; null if the offset was written by Apache Kafka, by an older version or manually.</summary>
    public FileFingerprint? File { get; }

    /// <summary>The number of bytes before <see cref="Position"/> that <see cref="LineSum"/> covers; 0 if unknown.</summary>
    public int LineLength { get; }

    public uint LineSum { get; }

    /// <summary>The time at which the line was read, in Unix epoch milliseconds; 0 if unknown.</summary>
    public long ReadAt { get; }

    /// <inheritdoc/>
    public int Count => Names.Length;

    /// <inheritdoc/>
    public IEnumerable<string> Keys => Names;

    /// <inheritdoc/>
    public IEnumerable<object?> Values => Names.Select(name => this[name]);

    /// <inheritdoc/>
    public object? this[string key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException(key);

    /// <summary>Creates the offset after a line from the line's raw bytes.</summary>
    public static FileSourceOffset After(ReadOnlySpan<byte> line, long position, FileFingerprint file, long readAt)
    {
        if (line.Length > MaxLineBytes)
            line = line[^MaxLineBytes..];
        return new FileSourceOffset(position, file, line.Length, Crc32C.Compute(line), readAt);
    }

    /// <summary>Reads an offset; null for none.</summary>
    public static FileSourceOffset? Of(IReadOnlyDictionary<string, object?>? offset)
    {
        if (offset?.GetValueOrDefault(FileStreamSourceConnector.PositionField) is not long position)
            return null;
        var file = FileFingerprint.Parse(offset.GetValueOrDefault(FileField) as string);
        // If only the position was edited, the line fingerprint no longer applies.
        var line = (offset.GetValueOrDefault(LineField) as string)?.Split('-');
        return
            file is not null
            && line is [var at, var length, var sum, var time]
            && at == position.ToString(CultureInfo.InvariantCulture)
            && int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var lineLength)
            && lineLength <= MaxLineBytes
            && lineLength <= position
            && uint.TryParse(sum, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var lineSum)
            && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var readAt)
            ? new FileSourceOffset(position, file, lineLength, lineSum, readAt)
            : new FileSourceOffset(position, null, 0, 0, 0);
    }

    /// <inheritdoc/>
    public bool ContainsKey(string key) => Names.Contains(key);

    /// <inheritdoc/>
    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value)
    {
        value = key switch
        {
            FileStreamSourceConnector.PositionField => Position,
            FileField => File?.ToString(),
            LineField => string.Create(CultureInfo.InvariantCulture, $"{Position}-{LineLength}-{LineSum:x8}-{ReadAt}"),
            _ => null,
        };
        return ContainsKey(key);
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => Names.Select(name => KeyValuePair.Create(name, this[name])).GetEnumerator();

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
