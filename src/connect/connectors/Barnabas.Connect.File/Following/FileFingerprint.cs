using System.Globalization;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.File.Following;

/// <summary>Identifies a file by inode, birth time and first bytes. The bytes are needed because inodes are reused and copies have different inodes.</summary>
/// <param name="Inode">The inode. The device id is not stored, because it can change after a reboot.</param>
/// <param name="Born">The birth time in Unix epoch nanoseconds; 0 if the file system does not report it.</param>
/// <param name="HeadLength">The number of leading bytes that <paramref name="HeadSum"/> covers.</param>
/// <param name="HeadSum">The CRC32C of the leading bytes.</param>
internal sealed record FileFingerprint(ulong Inode, long Born, int HeadLength, uint HeadSum)
{
    /// <summary>The maximum number of leading bytes in a fingerprint.</summary>
    public const int MaxHeadBytes = 1024;

    /// <summary>Whether a file has the same inode, and the same birth time if both are known.</summary>
    public bool HasInodeOf(in FileStat facts) => Inode == facts.Inode && (Born == 0 || facts.Born == 0 || Born == facts.Born);

    /// <summary>Whether a file's leading bytes match the fingerprint.</summary>
    public bool HasHead(ReadOnlySpan<byte> head) => head.Length >= HeadLength && Crc32C.Compute(head[..HeadLength]) == HeadSum;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Inode}-{Born}-{HeadLength}-{HeadSum:x8}");

    public static FileFingerprint? Parse(string? text) =>
        text?.Split('-') is [var inode, var born, var length, var sum]
        && ulong.TryParse(inode, NumberStyles.None, CultureInfo.InvariantCulture, out var inodeNumber)
        && long.TryParse(born, NumberStyles.None, CultureInfo.InvariantCulture, out var bornAt)
        && int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var headLength)
        && headLength <= MaxHeadBytes
        && uint.TryParse(sum, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var headSum)
            ? new FileFingerprint(inodeNumber, bornAt, headLength, headSum)
            : null;
}
