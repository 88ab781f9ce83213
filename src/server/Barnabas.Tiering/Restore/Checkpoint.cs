using System.Globalization;

namespace Barnabas.Tiering.Restore;

/// <summary>The state of a <see cref="CommittedReader"/> before one of its records. A restore can resume there once the new topic has that record.</summary>
/// <param name="Records">The record's offset in the new topic.</param>
/// <param name="Offset">Its source offset.</param>
/// <param name="FirstOffset">The source offset of the partition's first record.</param>
/// <param name="AbortedRecords">The number of aborted records before it.</param>
/// <param name="Fingerprint">Identifies the segments from which the earlier records were read.</param>
internal sealed record Checkpoint(long Records, long Offset, long FirstOffset, long AbortedRecords, long Fingerprint)
{
    /// <summary>Returns null if the text is not from <see cref="ToString"/>.</summary>
    public static Checkpoint? Parse(string text) =>
        Array.ConvertAll(text.Split(' '), static word => long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1)
            is [>= 0 and var records, >= 0 and var offset, >= 0 and var first, >= 0 and var aborted, >= 0 and var fingerprint]
            ? new(records, offset, first, aborted, fingerprint)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Records} {Offset} {FirstOffset} {AbortedRecords} {Fingerprint}");
}
