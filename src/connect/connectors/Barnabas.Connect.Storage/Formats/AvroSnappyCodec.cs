using System.Buffers.Binary;
using Avro.File;
using Snappier;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>Avro's snappy codec, which Apache.Avro does not include: a snappy block followed by the big-endian CRC-32 of the uncompressed data.</summary>
internal sealed class AvroSnappyCodec : Codec
{
    private static readonly uint[] CrcTable =
    [
        .. Enumerable.Range(0, 256).Select(n => Enumerable.Range(0, 8).Aggregate((uint)n, (crc, _) => (crc >> 1) ^ ((crc & 1) * 0xEDB88320))),
    ];

    public override byte[] Compress(byte[] uncompressedData)
    {
        var crc = uint.MaxValue;
        foreach (var next in uncompressedData)
            crc = CrcTable[(byte)(crc ^ next)] ^ (crc >> 8);
        Span<byte> checksum = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(checksum, ~crc);
        return [.. Snappy.CompressToArray(uncompressedData), .. checksum];
    }

    public override void Compress(MemoryStream inputStream, MemoryStream outputStream)
    {
        outputStream.SetLength(0);
        outputStream.Write(Compress(inputStream.ToArray()));
    }

    public override byte[] Decompress(byte[] compressedData, int length) => throw new NotSupportedException("The sink does not read Avro files.");

    public override string GetName() => "snappy";

    public override bool Equals(object? other) => other is AvroSnappyCodec;

    public override int GetHashCode() => 0;
}
