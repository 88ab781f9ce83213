using System.IO.Hashing;
using Barnabas.Protocol.Compression;

namespace Barnabas.Protocol.Tests.Compression;

public sealed class Lz4ChecksumTests
{
    [Fact]
    public void Checksum_matches_XxHash32_at_every_length()
    {
        var data = new byte[1000];
        new Random(1).NextBytes(data);
        for (var length = 0; length <= data.Length; length++)
            Assert.Equal(XxHash32.HashToUInt32(data.AsSpan(^length)), Lz4Checksum.Compute(data.AsSpan(^length)));
    }
}
